import { createPrivateKey, createPublicKey } from "node:crypto";
import { readdirSync } from "node:fs";
import { silentLogger } from "@pi-controller/runtime";
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import { deriveKey, newSeed, newTokenId, publicKeyOfSeed, toBase64Url, unseal } from "../crypto/index.ts";
import { dropSpentTokenAuthorities } from "../enrolment/member/join-tokens.ts";
import { revocationStatements } from "../statements/building/revocation.ts";
import {
  certificateMesh,
  opensslVerify,
  START_MS,
  startCertified,
  TestNames,
  temporaryDirectory,
} from "../testing/certificates.ts";
import { newKeyPair } from "./certificate-files.ts";
import { certificateNeed, nodesToCertify } from "./certificate-needs.ts";
import { NodeCertificates } from "./node-certificates.ts";
import { leafTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import { createTokenAuthority } from "./token-authority.ts";
import { buildCertificate } from "./x509-builder.ts";

const VIRTUAL_ADDRESS = "192.168.1.9";

/** A mesh with the certified member `door`, and a join token that was created after that. */
async function meshWithToken({ hasAuthority = true, validDays = 1 } = {}) {
  const mesh = await certificateMesh();
  const { authorityKey, clock, roster, rootPem, trust } = mesh;
  await startCertified(mesh, "door", ["192.168.1.20", "fd00::20"]);
  const token = { id: newTokenId(), seed: newSeed(), meshId: trust.view.meshId };
  const expiresAtMs = START_MS + validDays * DAY_MS;
  const authority = await createTokenAuthority(
    {
      trust,
      logger: silentLogger,
      nodeName: (id) => roster.get(id),
      sharedAddresses: () => [VIRTUAL_ADDRESS],
    },
    authorityKey,
    { ...token, expiresAtMs },
  );
  if (authority === undefined) throw new Error("The token has no authority");
  const statement = {
    kind: "join-token",
    id: token.id,
    publicKey: toBase64Url(publicKeyOfSeed(token.seed)),
    label: "",
    createdAt: new Date(START_MS).toISOString(),
    createdBy: authorityKey.user.user.id,
    expiresAt: new Date(expiresAtMs).toISOString(),
    uses: 2,
    revoked: false,
    ...(hasAuthority && { authority }),
  } as const;
  await trust.publish([trust.sign(statement, [authorityKey])]);

  /** Takes a node through its unclaimed stage, with a clock in 1970, and starts it as a member. */
  async function join(name: string, addresses: readonly string[]) {
    const directory = temporaryDirectory();
    const names = new TestNames(name, addresses);
    const unclaimed = new NodeCertificates(
      { clock, logger: silentLogger, names, now: () => 0 },
      { directory },
    );
    await unclaimed.start();
    const node = await mesh.admit(name, token.id);
    await unclaimed.certifyWithToken(node.node, trust.view, token);
    await unclaimed.stop();
    const certificates = mesh.certificatesOf(node, names, directory);
    await certificates.start();
    onTestFinished(() => certificates.stop());
    await certificates.settled();
    const verify = (...options: string[]) =>
      opensslVerify(certificates.secureContext().cert, rootPem, clock.now(), [
        "-purpose",
        "sslserver",
        ...options,
      ]);
    return { certificates, directory, names, node: node.node, verify };
  }
  const revokeToken = () => trust.publish([trust.sign({ ...statement, revoked: true }, [authorityKey])]);
  return { ...mesh, authority, join, revokeToken, token };
}

describe("the request for an admin's password", () => {
  const places = { addressesOf: () => [], siteOf: () => "" };

  it("is not made for a new node until five days before its first certificate expires", async () => {
    const { join, trust } = await meshWithToken({ validDays: 7 });
    const { node } = await join("gate", ["192.168.1.21"]);
    const askedOnDay = (day: number) => nodesToCertify(trust.view, places, START_MS + day * DAY_MS);
    expect([0, 8, 10].map(askedOnDay)).toEqual([[], [], [node]]);
  });

  it("is made at once for a node whose token cannot issue certificates", async () => {
    const { join, trust } = await meshWithToken({ hasAuthority: false });
    const { node } = await join("gate", ["192.168.1.21"]);
    expect(nodesToCertify(trust.view, places, START_MS)).toEqual([node]);
  });

  it("is made at once for a node whose token was revoked, which no login certifies", async () => {
    const { clock, join, revokeToken, trust } = await meshWithToken();
    const { node } = await join("gate", ["192.168.1.21"]);
    await clock.advance(1_000);
    await revokeToken();
    expect(nodesToCertify(trust.view, places, START_MS)).toEqual([node]);
  });
});

describe("a node that has joined with a token", () => {
  it("is trusted under its name, its addresses and those of the whole mesh", async () => {
    const { verify } = await (await meshWithToken()).join("gate-1", ["192.168.1.21", "fd00::21"]);
    for (const name of ["gate-1.local", "pi-controller.local", "localhost"])
      expect(verify("-verify_hostname", name)).toBe("OK");
    for (const address of ["192.168.1.21", "fd00::21", VIRTUAL_ADDRESS, "127.0.0.1"])
      expect(verify("-verify_ip", address)).toBe("OK");
  });

  it("has a leaf without addresses for clients that ask for its name", async () => {
    const { join, rootPem } = await meshWithToken();
    const { certificates } = await join("gate", ["192.168.1.21"]);
    const chain = certificates.secureContext().byName?.cert ?? "";
    expect(opensslVerify(chain, rootPem, START_MS, ["-verify_hostname", "gate.local"])).toBe("OK");
    expect(readCertificate(chain).names.ipAddresses).toEqual([]);
  });

  it("leaves out public addresses and those of other members", async () => {
    const { join } = await meshWithToken();
    await join("shed", ["100.64.0.7"]);
    const { certificates, verify } = await join("door", [
      "192.168.1.20",
      "100.64.0.7",
      "203.0.113.5",
      "10.0.0.8",
    ]);
    expect(verify()).toBe("OK");
    expect(certificates.served().leaf.names).toEqual({
      dnsNames: ["pi-controller.local", "localhost"],
      ipAddresses: ["10.0.0.8", VIRTUAL_ADDRESS, "127.0.0.1", "::1"],
    });
  });

  it("stays trusted under its name after a new address, a renewal and a week", async () => {
    const { clock, join } = await meshWithToken();
    const { certificates, names, verify } = await join("gate", ["192.168.1.21"]);
    names.rename("gate", ["192.168.1.77"]);
    await clock.advance(7 * DAY_MS);
    await certificates.renew();
    expect(verify("-verify_hostname", "gate.local")).toBe("OK");
  });

  it("needs an admin days before its certificate expires, and afterwards", async () => {
    const { clock, join } = await meshWithToken();
    const { certificates } = await join("gate", []);
    const needs = [];
    for (const days of [2, 2, 5]) {
      await clock.advance(days * DAY_MS);
      await certificates.settled();
      needs.push(certificateNeed(certificates.served(), [], clock.now())?.kind);
    }
    expect(needs).toEqual([undefined, "provisional", "self-signed"]);
  });

  it("does not get the address of a node that joined after the token was created", async () => {
    const { join } = await meshWithToken();
    await join("shed", ["192.168.1.30"]);
    const { verify } = await join("gate", ["192.168.1.30"]);
    expect(verify("-verify_ip", "192.168.1.30")).toContain("mismatch");
  });

  it("gets its certificate back once a clock that ran ahead is corrected", async () => {
    const { clock, join } = await meshWithToken();
    const { certificates, directory, names } = await join("gate", []);
    await certificates.stop();
    let nowMs = START_MS + 100 * DAY_MS;
    const create = () =>
      new NodeCertificates({ clock, logger: silentLogger, names, now: () => nowMs }, { directory });
    const [first, second] = [create(), create()];
    await first.start();
    await first.stop();
    await second.start();
    expect(second.served().authority).toBeUndefined();
    nowMs = START_MS;
    await clock.advance(120_000);
    await second.stop();
    expect(second.served().leaf.pem).toBe(certificates.served().leaf.pem);
  });

  it("changes to its own authority once that is certified", async () => {
    const { authorityKey, join, signCertificates } = await meshWithToken();
    const { certificates, verify } = await join("gate", ["192.168.1.21"]);
    await signCertificates(authorityKey);
    await certificates.settled();
    expect(certificates.served().authority?.commonName).toBe("gate authority");
    expect(verify("-verify_ip", "192.168.1.21")).toBe("OK");
  });

  it("stores no key besides its own two", async () => {
    const { certificates, directory } = await (await meshWithToken()).join("gate", []);
    const { authority } = certificates.served();
    expect(readdirSync(directory).sort()).toEqual(["node-authority.key", "tls-leaf.pem"]);
    expect(authority?.parsed.checkPrivateKey(createPrivateKey(certificates.secureContext().key))).toBe(false);
  });

  it("serves a self-signed certificate if the token has no CA", async () => {
    const { certificates } = await (await meshWithToken({ hasAuthority: false })).join("gate", []);
    expect(certificates.served().authority).toBeUndefined();
  });
});

describe("a node whose join token may have leaked", () => {
  it("is certified only on request once the token is revoked", async () => {
    const { authorityKey, join, revokeToken, signCertificates, trust } = await meshWithToken();
    const { node } = await join("gate", []);
    await revokeToken();
    await signCertificates(authorityKey);
    expect(trust.view.certificates.has(node)).toBe(false);
    await signCertificates(authorityKey, {});
    expect(trust.view.certificates.has(node)).toBe(true);
  });

  it("keeps waiting once another node with that token is revoked", async () => {
    const { authorityKey, join, signCertificates, trust } = await meshWithToken();
    const [gate, shed] = [await join("gate", []), await join("shed", [])];
    await trust.publish(revocationStatements(trust, trust.view, shed.node, "", authorityKey));
    await signCertificates(authorityKey);
    expect(trust.view.certificates.has(gate.node)).toBe(false);
  });

  it("gets a new address as usual if it was certified before", async () => {
    const { authorityKey, clock, join, revokeToken, signCertificates } = await meshWithToken();
    const { certificates, names, verify } = await join("gate", []);
    await signCertificates(authorityKey);
    await revokeToken();
    names.rename("gate", ["192.168.1.77"]);
    // One check notices the address, and the next finds that it has settled.
    for (let check = 0; check < 2; check++) {
      await clock.advance(3_600_000);
      await certificates.settled();
    }
    await signCertificates(authorityKey);
    await certificates.settled();
    expect(verify("-verify_ip", "192.168.1.77")).toBe("OK");
  });
});

describe("a join token's authority", () => {
  it.each([
    [8, 1],
    [14, 365],
  ])("lasts %i days if the token lasts %i", async (days, validDays) => {
    const { authority } = await meshWithToken({ validDays });
    expect(readCertificate(authority.certificate).notAfterMs).toBe(START_MS + days * DAY_MS);
  });

  it("is kept while the token is valid, and dropped once it has expired", async () => {
    const { authorityKey, clock, token, trust } = await meshWithToken();
    await dropSpentTokenAuthorities(trust, authorityKey);
    expect(trust.view.joinTokens.get(token.id)?.authority).toBeDefined();
    await clock.advance(2 * DAY_MS);
    await dropSpentTokenAuthorities(trust, authorityKey);
    expect(trust.view.joinTokens.get(token.id)).toMatchObject({ revoked: false, version: 2 });
    expect(trust.view.joinTokens.get(token.id)?.authority).toBeUndefined();
  });

  it.each([
    ["bank.example", "permitted"],
    ["203.0.113.5", "permitted"],
    ["2001:db8::1", "permitted"],
    ["door.local", "excluded"],
    ["first.local", "excluded"],
    ["192.168.1.20", "excluded"],
    ["fd00::20", "excluded"],
  ])("cannot issue a valid certificate for %s", async (name, subtree) => {
    const { authority, rootPem, token } = await meshWithToken();
    const der = unseal(deriveKey(token.seed, "join token authority"), authority.sealedKey, token.id);
    const privateKey = createPrivateKey({ key: Buffer.from(der), format: "der", type: "pkcs8" });
    const { commonName } = readCertificate(authority.certificate);
    const isHostName = /[a-z]$/.test(name);
    const names = { dnsNames: isHostName ? [name] : [], ipAddresses: isHostName ? [] : [name] };
    const leaf = await buildCertificate(
      leafTemplate({ name: "other", key: newKeyPair().publicKey, names }, START_MS),
      {
        commonName,
        privateKey,
        publicKey: createPublicKey(privateKey),
      },
    );
    expect(opensslVerify(leaf + authority.certificate, rootPem, START_MS)).toContain(
      `${subtree} subtree violation`,
    );
  });
});
