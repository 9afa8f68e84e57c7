import { generateKeyPairSync, type KeyObject } from "node:crypto";
import { DAY_MS } from "@pi-controller/schema";
import { buildCertificate } from "../certificates/x509-builder.ts";

export interface IssueOptions {
  readonly ipAddresses?: readonly string[];
  /** Defaults to an hour ago. */
  readonly notBeforeMs?: number;
  /** Defaults to 90. */
  readonly days?: number;
  /** Defaults to a new P-256 pair. */
  readonly keys?: { readonly publicKey: KeyObject; readonly privateKey: KeyObject };
}

const newKeys = () => generateKeyPairSync("ec", { namedCurve: "P-256" });

/** A certificate authority outside the mesh, with a root and an intermediate. All certificates and keys are PEM. */
export async function outsideAuthority() {
  const rootIssuer = { commonName: "Test Root", ...newKeys() };
  const issuer = { commonName: "Test Intermediate", ...newKeys() };
  const lifetime = { notBeforeMs: 0, notAfterMs: Date.now() + 3_650 * DAY_MS };
  const certify = ({ commonName, publicKey }: typeof issuer, pathLength: number) =>
    buildCertificate(
      { commonName, subjectKey: publicKey, ...lifetime, authority: { pathLength } },
      rootIssuer,
    );
  const intermediate = await certify(issuer, 0);

  async function issue(
    dnsNames: readonly string[],
    {
      days = 90,
      ipAddresses = [],
      keys = newKeys(),
      notBeforeMs = Date.now() - 3_600_000,
    }: IssueOptions = {},
  ) {
    const names = { dnsNames, ipAddresses };
    const validity = { notBeforeMs, notAfterMs: notBeforeMs + days * DAY_MS };
    const subject = { commonName: "server", subjectKey: keys.publicKey, usage: "server", names } as const;
    const leaf = await buildCertificate({ ...subject, ...validity }, issuer);
    const key = keys.privateKey.export({ type: "pkcs8", format: "pem" });
    return { leaf, cert: leaf + intermediate, key };
  }

  return { root: await certify(rootIssuer, 1), intermediate, issue };
}
