import { createPrivateKey, createPublicKey } from "node:crypto";
import { isIP } from "node:net";
import { describe, expect, it } from "vitest";
import { addressFilter } from "../limits/address.ts";
import { certificateMesh, opensslVerify, START_MS, startCertified } from "../testing/certificates.ts";
import { appChainOf, createAppAuthority } from "./app-certificates.ts";
import { createRoot, rootIssuer, waitingRequests } from "./certificate-authority.ts";
import { newKeyPair } from "./certificate-files.ts";
import type { CertificateNames } from "./certificate-names.ts";
import { nodeExclusions } from "./exclusions.ts";
import { appAuthorityTemplate, leafTemplate, nodeAuthorityTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { rootConstraints } from "./root-constraints.ts";
import { buildCertificate } from "./x509-builder.ts";

const NONE: CertificateNames = { dnsNames: [], ipAddresses: [] };
const door = { dnsNames: ["door.local", "door.home.arpa"], ipAddresses: ["192.168.1.20", "fd00::20"] };
const keys = newKeyPair();
const root = await createRoot("home", START_MS);
const privateKey = createPrivateKey({ key: Buffer.from(root.privateKeyPkcs8), format: "der", type: "pkcs8" });
const issuer = {
  ...readCertificate(root.certificatePem),
  privateKey,
  publicKey: createPublicKey(privateKey),
};

function templateFor(names: CertificateNames, name = "door") {
  return nodeAuthorityTemplate(
    { name, key: keys.publicKey, names, excluded: nodeExclusions(names, 1) },
    issuer,
  );
}

describe("a node's exclusions alone, as on Apple's systems,", async () => {
  const template = templateFor(door);
  const constraints = { ...template.authority, pathLength: 0, permitted: rootConstraints };
  const authority = await buildCertificate({ ...template, authority: constraints }, issuer);
  async function verify(names: CertificateNames): Promise<string> {
    const leaf = leafTemplate({ name: "door", key: newKeyPair().publicKey, names }, START_MS);
    return opensslVerify(
      (await buildCertificate(leaf, { ...template, ...keys })) + authority,
      root.certificatePem,
      START_MS,
    );
  }

  it("allow its own names and addresses", async () => {
    expect(await verify(door)).toBe("OK");
  });

  it.each([
    "192.168.1.1",
    "192.168.1.21",
    "10.0.0.1",
    "100.64.0.1",
    "fd00::21",
    "fd00:0:8000::20",
    "fe80::1",
    "nas.lan",
    "nas.home",
  ])("rule out %s", async (name) => {
    const names = { ...NONE, [isIP(name) === 0 ? "dnsNames" : "ipAddresses"]: [name] };
    expect(await verify(names)).toContain("excluded subtree violation");
  });
});

describe("exclusions that have to be cut short", () => {
  it("fit a statement with the most names that a node can request", async () => {
    const names = {
      dnsNames: Array.from({ length: 16 }, (_, index) => `${"a".repeat(60)}${index}.localdomain`),
      ipAddresses: Array.from({ length: 32 }, (_, index) => `10.${index * 7}.0.1`),
    };
    const longest = "a".repeat(64);
    for (const each of [names, { dnsNames: [], ipAddresses: ["fd00::1", "fd80::1"] }]) {
      expect(
        (await buildCertificate(templateFor(each, longest), { ...issuer, commonName: longest })).length,
      ).toBeLessThanOrEqual(8_192);
    }
  });

  it("still cover the neighbours of two IPv6 addresses", () => {
    const ipAddresses = [...door.ipAddresses, "100.100.1.2", "fd7a:115c:a1e0::1234"];
    const isExcluded = addressFilter(nodeExclusions({ ...door, ipAddresses }, 3).ipAddresses);
    const others = ["192.168.1.21", "100.100.1.3", "fd00::1", "fd00::9c4e:1:2:3", "fd7a:115c:a1e0::77"];
    expect([...ipAddresses, ...others].filter(isExcluded)).toEqual(others);
  });

  it("stay small in a mesh of a thousand", () => {
    const { ipAddresses } = nodeExclusions(door, 1_000);
    expect(ipAddresses.length).toBeLessThan(40);
    expect(ipAddresses).toContain("192.168.1.21/32");
  });
});

it("excludes every other home domain from an app's CA", () => {
  const { authority } = appAuthorityTemplate({ host: "wiki.local", key: keys.publicKey }, issuer);
  expect(
    rootConstraints.dnsNames.filter((domain) => !authority?.excluded?.dnsNames.includes(domain)),
  ).toEqual(["local"]);
});

describe("a CA without exclusions", () => {
  it("is replaced at an admin's next password if it is a node's", async () => {
    const mesh = await certificateMesh();
    const { authorityKey, trust } = mesh;
    const { node } = (await startCertified(mesh, "door", [])).node;
    const { names, parsed } = readCertificate(trust.view.certificates.get(node)?.certificate ?? "");
    const meshRoot = rootIssuer(trust.view, authorityKey);
    const released = nodeAuthorityTemplate(
      { name: "door", key: parsed.publicKey, names, excluded: NONE },
      meshRoot,
    );
    const certificate = await buildCertificate(released, meshRoot);
    await trust.publish([
      trust.sign({ kind: "certificate", node, requestVersion: 1, certificate }, [authorityKey]),
    ]);
    expect(waitingRequests(trust.view)).toHaveLength(1);
    await mesh.signCertificates(authorityKey);
    expect(waitingRequests(trust.view)).toEqual([]);
  });

  it("is reported as outdated if it is an app's", async () => {
    const { authorityKey, trust } = await certificateMesh();
    const template = appAuthorityTemplate({ host: "wiki.local", key: keys.publicKey }, issuer);
    const authority = { ...template.authority, pathLength: 0, excluded: NONE };
    const released = await buildCertificate({ ...template, authority }, rootIssuer(trust.view, authorityKey));
    const { certificate } = await createAppAuthority(
      { trust, nodeName: () => undefined },
      authorityKey,
      "wiki.local",
    );
    expect([released, certificate].map((pem) => appChainOf(trust.view, pem, START_MS).isOutdated)).toEqual([
      true,
      false,
    ]);
  });
});
