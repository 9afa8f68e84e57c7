// BoringSSL, as in PyPI's grpcio, rejects a chain in which any certificate lists an address below a CA with constraints on addresses.
import { X509Certificate } from "node:crypto";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  type CertificateMesh,
  type Certified,
  certificateMesh,
  opensslVerify,
  START_MS,
  startCertified,
} from "../testing/certificates.ts";
import { rootIssuer, waitingRequests } from "./certificate-authority.ts";
import { nodeExclusions } from "./exclusions.ts";
import type { NodeCertificates } from "./node-certificates.ts";
import { nodeAuthorityTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { buildCertificate } from "./x509-builder.ts";

const ADDRESSES = ["192.168.1.20", "fd00::20"];

const chainOf = (certificates: NodeCertificates) => certificates.secureContext().byName?.cert ?? "";

/** The public keys that clients see by address and by name. */
function keysOf(certificates: NodeCertificates): string[] {
  return [certificates.secureContext().cert, chainOf(certificates)].map((pem) =>
    new X509Certificate(pem).publicKey.export({ type: "spki", format: "pem" }),
  );
}

function expectNoAddresses(mesh: CertificateMesh, certificates: NodeCertificates): void {
  const chain = chainOf(certificates);
  expect(opensslVerify(chain, mesh.rootPem, START_MS, ["-verify_hostname", "door.local"])).toBe("OK");
  for (const pem of chain.split(/(?=-----BEGIN )/))
    expect(new X509Certificate(pem).subjectAltName).not.toContain("IP Address");
}

/** Gives the node a CA that repeats its addresses as alternative names, as stored ones do. */
async function listAddressesInAuthority(mesh: CertificateMesh, { certificates, node }: Certified) {
  const { names, parsed } = readCertificate(certificates.served().authority?.pem ?? "");
  const root = rootIssuer(mesh.trust.view, mesh.authorityKey);
  const subject = { name: "door", key: parsed.publicKey, names, excluded: nodeExclusions(names, 1) };
  const certificate = buildCertificate({ ...nodeAuthorityTemplate(subject, root), names }, root);
  const statement = { kind: "certificate", node: node.node, requestVersion: 1, certificate } as const;
  await mesh.trust.publish([mesh.trust.sign(statement, [mesh.authorityKey])]);
  await certificates.settled();
}

describe("the chain for clients that ask for a name", () => {
  it("lists no address, and has the key of the other chain, also after a renewal", async () => {
    const mesh = await certificateMesh();
    const { certificates } = await startCertified(mesh, "door", ADDRESSES);
    const [before] = keysOf(certificates);
    expectNoAddresses(mesh, certificates);
    await certificates.renew();
    expectNoAddresses(mesh, certificates);
    const [byAddress, byName] = keysOf(certificates);
    expect(byName).toBe(byAddress);
    expect(byName).not.toBe(before);
  });

  it("has a CA whose addresses are still known, from its constraints", async () => {
    const { certificates } = await startCertified(await certificateMesh(), "door", ADDRESSES);
    expect(certificates.served().authority?.names.ipAddresses).toEqual([...ADDRESSES, "127.0.0.1", "::1"]);
  });

  it("does not exist for a self-signed certificate, whose one fingerprint people compare", async () => {
    const mesh = await certificateMesh();
    const { names } = await startCertified(mesh, "door", []);
    const certificates = mesh.certificatesOf(await mesh.admit("gate"), names);
    await certificates.start();
    onTestFinished(() => certificates.stop());
    expect(certificates.secureContext().byName).toBeUndefined();
  });
});

it("keeps a stored CA that lists addresses, so that an upgrade asks for no password", async () => {
  const mesh = await certificateMesh();
  const door = await startCertified(mesh, "door", ADDRESSES);
  await listAddressesInAuthority(mesh, door);
  expect(waitingRequests(mesh.trust.view)).toEqual([]);
  expect(door.certificates.served().leaf.names.ipAddresses).toEqual(expect.arrayContaining(ADDRESSES));
});
