import { createPrivateKey, createPublicKey } from "node:crypto";
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { certificateMesh, opensslVerify, START_MS, startCertified } from "../testing/certificates.ts";
import {
  appHostRefusal,
  type CertifiedKey,
  createAppAuthority,
  isAppCertificateCurrent,
  issueAppCertificate,
} from "./app-certificates.ts";
import { newKeyPair } from "./certificate-files.ts";
import { appLeafTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { buildCertificate, type CertificateTemplate } from "./x509-builder.ts";

async function setUp(host = "wiki.local") {
  const mesh = await certificateMesh();
  const members = { trust: mesh.trust, nodeName: (node: string) => mesh.roster.get(node) };
  const certify = (name: string) => createAppAuthority(members, mesh.authorityKey, name);
  return { mesh, members, certify, authority: await certify(host) };
}

/** The chain of a certificate that the app's CA has signed, with some fields changed. */
async function signedBy(authority: CertifiedKey, changes: Partial<CertificateTemplate>): Promise<string> {
  const privateKey = createPrivateKey(authority.key);
  const { commonName } = readCertificate(authority.certificate);
  const template = appLeafTemplate({ host: "wiki.local", key: newKeyPair().publicKey }, START_MS);
  const issuer = { commonName, privateKey, publicKey: createPublicKey(privateKey) };
  return (await buildCertificate({ ...template, ...changes }, issuer)) + authority.certificate;
}

describe("an app's CA", () => {
  it.each(["wiki.local", `${"a".repeat(63)}.local`])(
    "issues a chain for %s that OpenSSL accepts",
    async (host) => {
      const { authority, mesh } = await setUp(host);
      const { certificate } = await issueAppCertificate(host, authority, START_MS);
      const options = ["-purpose", "sslserver", "-verify_hostname", host];
      expect(opensslVerify(certificate, mesh.rootPem, START_MS, options)).toBe("OK");
    },
  );

  it.each(["example.com", "first.local", "mywiki.local", "localhost"])("cannot certify %s", async (name) => {
    const { authority, mesh } = await setUp();
    const chain = await signedBy(authority, { names: { dnsNames: [name], ipAddresses: [] } });
    expect(opensslVerify(chain, mesh.rootPem, START_MS)).toContain("permitted subtree violation");
  });

  it.each(["192.168.1.7", "127.0.0.1", "fd00::7"])("cannot certify the address %s", async (address) => {
    const { authority, mesh } = await setUp();
    const chain = await signedBy(authority, { names: { dnsNames: ["wiki.local"], ipAddresses: [address] } });
    expect(opensslVerify(chain, mesh.rootPem, START_MS)).toContain("excluded subtree violation");
  });

  it("cannot issue client certificates", async () => {
    const { authority, mesh } = await setUp();
    const chain = await signedBy(authority, { usage: "client" });
    expect(opensslVerify(chain, mesh.rootPem, START_MS, ["-purpose", "sslclient"])).toContain("purpose");
  });

  it.each(["local", "example.com", "a.b.local", "*.local", "Wiki.local"])(
    "is not created for %s",
    async (host) => {
      const { certify } = await setUp();
      await expect(certify(host)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    },
  );

  it("is not created for a node's name", async () => {
    const { certify } = await setUp();
    await expect(certify("first.local")).rejects.toThrow("Node first already answers to first.local");
  });
});

describe("appHostRefusal", () => {
  it.each(["pi-controller.local", "first-2.local"])("refuses %s, which nodes answer to", async (host) => {
    expect(appHostRefusal((await setUp()).members, host)).toContain(host);
  });

  it("refuses the certified name of a node that was renamed", async () => {
    const { members, mesh } = await setUp();
    const { node } = await startCertified(mesh, "garden", ["192.168.1.7"]);
    mesh.roster.set(node.node, "shed");
    expect(appHostRefusal(members, "garden.local")).toBe("Node shed already answers to garden.local");
  });

  it("accepts a name that differs from a node's in its number", async () => {
    const { members, mesh } = await setUp();
    await mesh.admit("pi-1");
    expect(appHostRefusal(members, "pi-2.local")).toBeUndefined();
  });
});

describe("isAppCertificateCurrent", () => {
  it.each([
    [-2, false],
    [200, true],
    [250, false],
  ])("after %i days is %s", async (days, expected) => {
    const { certificate } = await issueAppCertificate("wiki.local", null, START_MS);
    expect(isAppCertificateCurrent(certificate, null, START_MS + days * DAY_MS)).toBe(expected);
  });

  it("is true only for the CA that issued the certificate", async () => {
    const { authority, certify } = await setUp();
    const { certificate } = await issueAppCertificate("wiki.local", authority, START_MS);
    const issuers = [authority, await certify("wiki.local"), null];
    expect(issuers.map((each) => isAppCertificateCurrent(certificate, each, START_MS))).toEqual([
      true,
      false,
      false,
    ]);
  });
});
