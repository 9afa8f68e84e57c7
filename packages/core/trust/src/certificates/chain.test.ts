import { createPrivateKey, createPublicKey } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { checkServerIdentity, connect, createServer } from "node:tls";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Certified, certificateMesh, opensslVerify, startCertified } from "../testing/certificates.ts";
import { rootIssuer } from "./certificate-authority.ts";
import { newKeyPair, pemOf } from "./certificate-files.ts";
import type { CertificateNames } from "./certificate-names.ts";
import { leafTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { buildCertificate } from "./x509-builder.ts";

const NOW_MS = Date.now();
const ADDRESSES = ["192.168.1.20", "fd00::20", "100.100.1.2", "127.0.0.1", "203.0.113.7", "2001:db8::7"];

/** Verifies a server's certificate with a TLS 1.3 client. @returns `OK`, or the reason for rejecting it */
async function nodeVerify(
  context: { readonly key: string; readonly cert: string },
  ca: string,
  servername: string,
): Promise<string> {
  const server = createServer({ ...context, minVersion: "TLSv1.3" });
  server.on("tlsClientError", () => undefined);
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as { port: number };
  const socket = connect({ port, host: "127.0.0.1", ca, checkServerIdentity: () => undefined });
  try {
    await once(socket, "secureConnect");
    return checkServerIdentity(servername, socket.getPeerCertificate())?.message ?? "OK";
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  } finally {
    socket.destroy();
  }
}

describe("a node's certificate chain", () => {
  it("is accepted for each of its names and addresses, by OpenSSL and by Node", async () => {
    const mesh = await certificateMesh(NOW_MS);
    const { certificates } = await startCertified(mesh, "door-1", ADDRESSES);
    const { key, cert } = certificates.secureContext();
    expect(cert.match(/BEGIN CERTIFICATE/g)).toHaveLength(2);
    for (const name of ["door-1.local", "localhost"]) {
      expect(
        opensslVerify(cert, mesh.rootPem, NOW_MS, ["-purpose", "sslserver", "-verify_hostname", name]),
      ).toBe("OK");
      expect(await nodeVerify({ key, cert }, mesh.rootPem, name)).toBe("OK");
    }
    for (const address of ["192.168.1.20", "fd00::20", "100.100.1.2", "127.0.0.1", "::1"]) {
      expect(
        opensslVerify(cert, mesh.rootPem, NOW_MS, ["-purpose", "sslserver", "-verify_ip", address]),
      ).toBe("OK");
      expect(await nodeVerify({ key, cert }, mesh.rootPem, address)).toBe("OK");
    }
  });

  it("restricts each certificate to its intended key usage", async () => {
    const mesh = await certificateMesh(NOW_MS);
    const { certificates } = await startCertified(mesh, "door", ADDRESSES);
    const { leaf, authority } = certificates.served();
    const root = readCertificate(mesh.rootPem);
    expect([root.isAuthority, authority?.isAuthority, leaf.isAuthority]).toEqual([true, true, false]);
    expect(root.commonName).toBe("home Pi-Controller root");
    expect(root.parsed.serialNumber).toMatch(/^[0-9A-F]{32}$/);
    expect(authority?.notAfterMs).toBe(root.notAfterMs);
    expect(opensslVerify(leaf.pem + authority?.pem, mesh.rootPem, NOW_MS, ["-purpose", "sslclient"])).toMatch(
      /unsuitable certificate purpose/,
    );
  });

  it.each([
    ["a foreign name", { dnsNames: ["bank.example"], ipAddresses: [] }],
    ["a name in a possible top-level domain", { dnsNames: ["bank.door"], ipAddresses: [] }],
    ["another node's name", { dnsNames: ["gate.local"], ipAddresses: [] }],
    ["a foreign address", { dnsNames: ["door.local"], ipAddresses: ["192.168.1.21"] }],
    ["a foreign IPv6 address", { dnsNames: ["door.local"], ipAddresses: ["fd00::21"] }],
  ])("is refused for %s, by OpenSSL and by Node", async (_, names) => {
    const mesh = await certificateMesh(NOW_MS);
    const certified = await startCertified(mesh, "door", ["192.168.1.20"]);
    const forged = await forge(certified, names);
    expect(opensslVerify(forged.cert, mesh.rootPem, NOW_MS)).toMatch(/permitted subtree violation/);
    expect(await nodeVerify(forged, mesh.rootPem, "door.local")).toBe("permitted subtree violation");
  });

  it("permits only loopback addresses for a node without addresses", async () => {
    const mesh = await certificateMesh(NOW_MS);
    const certified = await startCertified(mesh, "door", []);
    for (const address of ["10.0.0.1", "fd00::1"]) {
      const forged = await forge(certified, { dnsNames: ["door.local"], ipAddresses: [address] });
      expect(opensslVerify(forged.cert, mesh.rootPem, NOW_MS)).toMatch(/permitted subtree violation/);
    }
    const own = await forge(certified, { dnsNames: ["door.local", "sub.door.local"], ipAddresses: [] });
    expect(opensslVerify(own.cert, mesh.rootPem, NOW_MS)).toBe("OK");
  });

  it("cannot be extended with a sub-authority below the node's", async () => {
    const mesh = await certificateMesh(NOW_MS);
    const { authority, issuer } = issuerOf(await startCertified(mesh, "door", []));
    const below = newKeyPair();
    const names = { dnsNames: ["door"], ipAddresses: [] };
    const second = await buildCertificate(
      {
        ...leafTemplate({ name: "second", key: below.publicKey, names }, NOW_MS),
        authority: { pathLength: 0 },
      },
      issuer,
    );
    const leaf = newKeyPair();
    const cert = await buildCertificate(leafTemplate({ name: "door", key: leaf.publicKey, names }, NOW_MS), {
      commonName: "second",
      ...below,
    });
    expect(opensslVerify(cert + second + authority.pem, mesh.rootPem, NOW_MS)).toMatch(
      /path length constraint exceeded/,
    );
  });
});

describe("a new mesh's root", () => {
  async function signedByRoot(names: Partial<CertificateNames>) {
    const { authorityKey, rootPem, trust } = await certificateMesh(NOW_MS);
    const { privateKey, publicKey } = newKeyPair();
    const all = { dnsNames: [], ipAddresses: [], ...names };
    const template = leafTemplate({ name: "site", key: publicKey, names: all }, NOW_MS);
    const cert = await buildCertificate(template, rootIssuer(trust.view, authorityKey));
    return { cert, key: pemOf(privateKey), rootPem };
  }

  it.each([
    ["a public name", { dnsNames: ["bank.example"] }],
    ["a name that only ends like a home domain", { dnsNames: ["bank.milan"] }],
    ["a router maker's public domain", { dnsNames: ["fritz.box"] }],
    ["a public IPv4 address", { ipAddresses: ["203.0.113.7"] }],
    ["a global IPv6 address", { ipAddresses: ["2001:db8::7"] }],
  ])("cannot vouch for %s, to OpenSSL or Node", async (_, names) => {
    const { cert, key, rootPem } = await signedByRoot(names);
    expect(opensslVerify(cert, rootPem, NOW_MS)).toMatch(/permitted subtree violation/);
    expect(await nodeVerify({ cert, key }, rootPem, "localhost")).toBe("permitted subtree violation");
  });

  it("vouches for names in home domains", async () => {
    const { cert, rootPem } = await signedByRoot({ dnsNames: ["pi.lan", "pi.home.arpa", "pi.internal"] });
    expect(opensslVerify(cert, rootPem, NOW_MS)).toBe("OK");
  });

  it("is limited to TLS servers and clients", async () => {
    const { rootPem } = await certificateMesh(NOW_MS);
    expect(readCertificate(rootPem).parsed.keyUsage).toEqual(["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"]);
    expect(opensslVerify(rootPem, rootPem, NOW_MS, ["-purpose", "smimesign"])).toMatch(/unsuitable/);
  });
});

/** Forges a leaf with the stolen key of a node's CA. */
async function forge(
  certified: Certified,
  names: CertificateNames,
): Promise<{ readonly key: string; readonly cert: string }> {
  const { authority, issuer } = issuerOf(certified);
  const leaf = newKeyPair();
  const template = leafTemplate({ name: "door", key: leaf.publicKey, names }, NOW_MS);
  return { key: pemOf(leaf.privateKey), cert: (await buildCertificate(template, issuer)) + authority.pem };
}

function issuerOf({ certificates, directory }: Certified) {
  const { authority } = certificates.served();
  if (authority === undefined) throw new Error("The node is not certified");
  const privateKey = createPrivateKey(readFileSync(join(directory, "node-authority.key")));
  const issuer = { commonName: authority.commonName, privateKey, publicKey: createPublicKey(privateKey) };
  return { authority, issuer };
}
