// Certificates for the host names of apps. An app has a CA of its own, because its name follows it from node to node.
import { createPrivateKey, createPublicKey } from "node:crypto";
import { homeLabelOf, isSameHost, MESH_HOST_NAME, MeshError } from "@pi-controller/schema";
import type { AuthorityKey } from "../keys.ts";
import { type AuthorityComponents, claimsOf, rootIssuer } from "./certificate-authority.ts";
import { newKeyPair, pemOf } from "./certificate-files.ts";
import { isDnsName } from "./certificate-names.ts";
import { renewalTimeMs } from "./leaves.ts";
import { appAuthorityTemplate, appLeafTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";

/** A certificate or chain, and its private key, in PEM. */
export interface CertifiedKey {
  readonly certificate: string;
  readonly key: string;
}

type Members = Pick<AuthorityComponents, "nodeName"> & {
  readonly trust: Pick<AuthorityComponents["trust"], "view">;
};

/**
 * Checks a host name against those of the members. Browsers send a host's cookies to all of its ports, so an app under a
 * node's name would receive the sessions of that node's users.
 *
 * @param host in lower case
 * @returns why an app cannot have it; undefined if it can
 */
export function appHostRefusal({ nodeName, trust }: Members, host: string): string | undefined {
  // An app's CA also covers subdomains.
  const covers = (name: string) => isLocalName(host) && name.endsWith(`.${host}`);
  if (isSameHost(MESH_HOST_NAME, host)) return `${host} is reserved for the mesh's own web page`;
  const owner = claimsOf(trust.view, nodeName).find(({ certified, name, requested }) =>
    [...(name === undefined ? [] : [`${name}.local`]), ...certified.dnsNames, ...requested.dnsNames].some(
      (each) => isSameHost(each, host) || covers(each),
    ),
  );
  return owner && `Node ${owner.name ?? owner.node} already answers to ${host}`;
}

/**
 * Creates a CA that can sign server certificates for one `.local` name and its subdomains, and for no address.
 *
 * @throws MeshError INVALID_ARGUMENT unless the host is one label and `.local`; ALREADY_EXISTS if a member has it
 */
export async function createAppAuthority(
  members: Members,
  authority: Pick<AuthorityKey, "rootKey">,
  host: string,
): Promise<CertifiedKey> {
  if (!isLocalName(host)) {
    throw new MeshError("INVALID_ARGUMENT", "The mesh only certifies app names such as wiki.local");
  }
  const refusal = appHostRefusal(members, host);
  if (refusal !== undefined) throw new MeshError("ALREADY_EXISTS", refusal);
  const { buildCertificate } = await import("./x509-builder.ts");
  const { privateKey, publicKey } = newKeyPair();
  const root = rootIssuer(members.trust.view, authority);
  const template = appAuthorityTemplate({ host, key: publicKey }, root);
  return { certificate: buildCertificate(template, root), key: pemOf(privateKey) };
}

/**
 * Generates a key and a server certificate for an app's name.
 *
 * @param authority the app's CA, which is appended to the chain; null for a self-signed certificate
 */
export async function issueAppCertificate(
  host: string,
  authority: CertifiedKey | null,
  nowMs: number,
): Promise<CertifiedKey> {
  const { buildCertificate } = await import("./x509-builder.ts");
  const { privateKey, publicKey } = newKeyPair();
  const template = appLeafTemplate({ host, key: publicKey }, nowMs);
  const issuerKey = authority === null ? privateKey : createPrivateKey(authority.key);
  const { commonName } = authority === null ? template : readCertificate(authority.certificate);
  const leaf = buildCertificate(template, {
    commonName,
    privateKey: issuerKey,
    publicKey: createPublicKey(issuerKey),
  });
  return { certificate: leaf + (authority?.certificate ?? ""), key: pemOf(privateKey) };
}

/** Whether a chain from `issueAppCertificate` is from this CA, already valid, and not yet due for renewal. */
export function isAppCertificateCurrent(
  chain: string,
  authority: Pick<CertifiedKey, "certificate"> | null,
  nowMs: number,
): boolean {
  const leaf = readCertificate(chain);
  const issuer = authority === null ? leaf : readCertificate(authority.certificate);
  return (
    leaf.parsed.verify(issuer.parsed.publicKey) && leaf.notBeforeMs <= nowMs && nowMs < renewalTimeMs(leaf)
  );
}

function isLocalName(host: string): boolean {
  return isDnsName(host) && host === `${homeLabelOf(host)}.local`;
}
