// BoringSSL, as in PyPI's grpcio, rejects a chain in which any certificate lists an address below a CA with constraints on addresses.
import { X509Certificate } from "node:crypto";
import { AsnConvert } from "@peculiar/asn1-schema";
import { Certificate, id_ce_nameConstraints } from "@peculiar/asn1-x509";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  type CertificateMesh,
  type Certified,
  certificateMesh,
  opensslVerify,
  START_MS,
  startCertified,
} from "../testing/certificates.ts";
import { rootIssuers, waitingRequests } from "./certificate-authority.ts";
import { normalNames } from "./certificate-names.ts";
import { nodeExclusions } from "./exclusions.ts";
import type { NodeCertificates } from "./node-certificates.ts";
import { nodeAuthorityTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { certificatesIn, findIssuedBy } from "./root-chains.ts";
import { startRootReplacement } from "./root-replacement.ts";
import { buildCertificate } from "./x509-builder.ts";

const ADDRESSES = ["192.168.1.20", "fd00::20"];

const chainOf = (certificates: NodeCertificates) => certificates.secureContext().byName?.cert ?? "";

/** The public keys that clients see by address and by name. */
function keysOf(certificates: NodeCertificates): string[] {
  return [certificates.secureContext().cert, chainOf(certificates)].map((pem) =>
    new X509Certificate(pem).publicKey.export({ type: "spki", format: "pem" }),
  );
}

function constraintsOf(certificates: NodeCertificates): string | undefined {
  const { raw } = new X509Certificate(certificates.served().authority?.pem ?? "");
  const { extensions } = AsnConvert.parse(raw, Certificate).tbsCertificate;
  const constraints = extensions?.find(({ extnID }) => extnID === id_ce_nameConstraints);
  return constraints && Buffer.from(constraints.extnValue.buffer).toString("hex");
}

function expectNoAddresses(mesh: CertificateMesh, certificates: NodeCertificates): void {
  const chain = chainOf(certificates);
  expect(opensslVerify(chain, mesh.rootPem, START_MS, ["-verify_hostname", "door.local"])).toBe("OK");
  for (const pem of chain.split(/(?=-----BEGIN )/))
    expect(new X509Certificate(pem).subjectAltName).not.toContain("IP Address");
}

/** Gives the node a CA that repeats its addresses as alternative names, as stored ones do. */
async function listAddressesInAuthority(
  mesh: CertificateMesh,
  { certificates, node }: Pick<Certified, "certificates" | "node">,
) {
  const { names, parsed } = readCertificate(certificates.served().authority?.pem ?? "");
  const subject = {
    name: "door",
    key: parsed.publicKey,
    names,
    excluded: nodeExclusions(normalNames(names), 1),
  };
  const [certificate = "", nextCertificate] = await Promise.all(
    rootIssuers(mesh.trust.view, mesh.authorityKey, START_MS).map((root) =>
      buildCertificate({ ...nodeAuthorityTemplate(subject, root), names }, root),
    ),
  );
  const issued = { certificate, ...(nextCertificate !== undefined && { nextCertificate }) };
  const statement = { kind: "certificate", node: node.node, requestVersion: 1, ...issued } as const;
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

describe("a stored CA that lists addresses", () => {
  async function upgradedMesh(options?: Parameters<typeof certificateMesh>[1]) {
    const mesh = await certificateMesh(START_MS, options);
    const door = await startCertified(mesh, "door", ADDRESSES);
    await listAddressesInAuthority(mesh, door);
    const enterPassword = async () => {
      await mesh.signCertificates(mesh.authorityKey);
      await door.certificates.settled();
    };
    return { ...door, mesh, enterPassword };
  }

  it("stays in use, so that an upgrade asks for no password", async () => {
    const { certificates, mesh } = await upgradedMesh();
    expect(waitingRequests(mesh.trust.view)).toEqual([]);
    expect(certificates.served().leaf.names.ipAddresses).toEqual(expect.arrayContaining(ADDRESSES));
  });

  it.each([
    ["with", false],
    ["without", true],
  ])("is replaced at the next password, under a root %s constraints", async (_, isReleasedRoot) => {
    const { certificates, enterPassword, mesh } = await upgradedMesh({ isReleasedRoot });
    await enterPassword();
    expectNoAddresses(mesh, certificates);
  });

  it("is replaced only once", async () => {
    const { enterPassword, mesh, node } = await upgradedMesh();
    await enterPassword();
    const replaced = mesh.trust.view.certificates.get(node.node);
    await enterPassword();
    expect(mesh.trust.view.certificates.get(node.node)).toEqual(replaced);
  });

  it("keeps its constraints byte for byte", async () => {
    const { certificates, enterPassword } = await upgradedMesh();
    const before = constraintsOf(certificates);
    await enterPassword();
    expect(before).toBeDefined();
    expect(constraintsOf(certificates)).toEqual(before);
  });

  it("is replaced without changing the key that install commands pin", async () => {
    const { certificates, enterPassword } = await upgradedMesh();
    const before = keysOf(certificates);
    await enterPassword();
    expect(keysOf(certificates)).toEqual(before);
  });

  it("is replaced under both roots while the root is being replaced", async () => {
    const { certificates, enterPassword, mesh, node } = await upgradedMesh();
    await startRootReplacement({ trust: mesh.trust, nodeName: () => "door" }, mesh.authorityKey);
    await enterPassword();
    await listAddressesInAuthority(mesh, { certificates, node });
    await enterPassword();
    const answer = mesh.trust.view.certificates.get(node.node);
    const issued = answer === undefined ? [] : certificatesIn(answer);
    for (const root of [mesh.rootPem, mesh.trust.view.rootCertificate])
      expect(findIssuedBy(root, issued)?.parsed.subjectAltName).not.toContain("IP Address");
  });
});
