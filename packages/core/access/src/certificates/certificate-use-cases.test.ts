import { X509Certificate } from "node:crypto";
import { silentLogger } from "@pi-controller/runtime";
import { certificateListSchema, DAY_MS } from "@pi-controller/schema";
import { readCertificate } from "@pi-controller/trust";
import {
  type CertificateMesh,
  certificateMesh,
  opensslVerify,
  PASSWORD,
  START_MS,
  startCertified,
  TestNames,
} from "@pi-controller/trust/certificates-testing";
import { newKeyPair } from "@pi-controller/trust/testing";
import { buildRequest } from "@pi-controller/trust/x509";
import { describe, expect, it } from "vitest";
import type { Acting } from "../caller.ts";
import { CertificateUseCases } from "./certificate-use-cases.ts";

async function start(mesh: CertificateMesh, siteOf: (node: string) => string = () => "") {
  const door = await startCertified(mesh, "door", ["192.168.1.20"]);
  const { trust, keyring, signCertificates } = mesh;
  const { certificates, node } = door;
  const useCases = new CertificateUseCases(
    {
      validSignatures: async () => [],
      node: node.node,
      trust,
      keyring,
      signCertificates,
      certificates,
      logger: silentLogger,
      nodeName: () => undefined,
      places: { addressesOf: () => ["192.168.1.20"], siteOf },
      onRootChanged: () => undefined,
    },
    { hsts: false },
  );
  return { ...door, useCases };
}

function actingAs(mesh: CertificateMesh): Acting {
  const { id, name } = mesh.authorityKey.user.user;
  return {
    address: "127.0.0.1",
    userAgent: "",
    correlationId: "c1",
    principal: {
      userId: id,
      userName: name,
      roles: ["admin"],
      rules: [],
      via: "session",
      credentialId: "s1",
      idleExpiresAt: null,
      expiresAt: null,
      canUnseal: true,
    },
  };
}

describe("the certificate list", () => {
  it("includes the root, each node's authority, this node's leaf and pending requests", async () => {
    const mesh = await certificateMesh();
    const { useCases, node } = await start(mesh);
    const gate = await mesh.admit("gate");
    const waiting = mesh.certificatesOf(gate, new TestNames("gate", []));
    await waiting.start();
    await waiting.settled();
    await waiting.stop();
    const list = certificateListSchema.parse(useCases.list());
    expect(list.items.map(({ kind, subject }) => `${kind}: ${subject}`)).toEqual([
      "root: home Pi-Controller root",
      "node-authority: door authority",
      "leaf: door",
    ]);
    expect(list.waiting).toEqual([gate.node]);
    const leaf = list.items.at(-1);
    expect(leaf).toMatchObject({ node: node.node, notAfter: new Date(START_MS + 30 * DAY_MS).toISOString() });
    expect(leaf?.fingerprint).toMatch(/^([0-9A-F]{2}:){31}[0-9A-F]{2}$/);
    expect(Date.parse(leaf?.renewsAt ?? "")).toBeLessThan(START_MS + 20 * DAY_MS);
    expect(useCases.rootCertificate()).toBe(mesh.rootPem);
  });

  it("shows the fingerprint of the leaf that is served by name", async () => {
    const { certificates, useCases } = await start(await certificateMesh());
    const served = new X509Certificate(certificates.secureContext().byName?.cert ?? "");
    expect(useCases.list().items.at(-1)?.fingerprintByName).toBe(served.fingerprint256);
  });

  it("includes other nodes' certificates even if one node's request is oversized", async () => {
    const mesh = await certificateMesh();
    const [hostile, gate] = [await mesh.admit("hostile"), await mesh.admit("gate")];
    const names = new TestNames("gate", ["192.168.1.30"]);
    const certificates = mesh.certificatesOf(gate, names);
    await certificates.start();
    await certificates.settled();
    await certificates.stop();
    const label = "a".repeat(63);
    const request = {
      kind: "certificate-request",
      node: hostile.node,
      request: await buildRequest("hostile", newKeyPair()),
      dnsNames: Array.from({ length: 16 }, (_, index) => `${index}.${label}.${label}.${label}.hostile.local`),
      ipAddresses: Array.from({ length: 32 }, (_, index) => `fd00::${index + 1}`),
    } as const;
    await mesh.trust.publish([mesh.trust.sign(request, [hostile.key])]);
    await mesh.signCertificates(mesh.authorityKey);
    expect([...mesh.trust.view.certificates.keys()]).toEqual([gate.node]);
  });

  it("shows a new leaf after a manual renewal", async () => {
    const mesh = await certificateMesh();
    const { useCases } = await start(mesh);
    const before = useCases.list().items.at(-1)?.fingerprint;
    const after = (await useCases.renew()).items.at(-1)?.fingerprint;
    expect(after).not.toBe(before);
  });
});

describe("client certificates", () => {
  const body = async (mesh: CertificateMesh) => ({
    userId: mesh.authorityKey.user.user.id,
    name: "robot",
    request: await buildRequest("anybody", newKeyPair()),
    expiresInDays: 90,
    password: PASSWORD,
  });

  it("are issued for a user, and can be listed and revoked", async () => {
    const mesh = await certificateMesh();
    const { useCases } = await start(mesh);
    const acting = actingAs(mesh);
    const issued = await useCases.issueClientCertificate(await body(mesh), acting);
    const [own = "", root] = issued.certificate.split(/(?<=-----END CERTIFICATE-----\n)/);
    expect(root).toBe(mesh.rootPem);
    expect(readCertificate(own)).toMatchObject({
      commonName: "ada",
      fingerprint: issued.fingerprint,
      notAfterMs: START_MS + 90 * DAY_MS,
    });
    expect(opensslVerify(own, mesh.rootPem, START_MS, ["-purpose", "sslclient"])).toBe("OK");
    expect(opensslVerify(own, mesh.rootPem, START_MS, ["-purpose", "sslserver"])).not.toBe("OK");
    expect(useCases.clientCertificates(acting, false)).toMatchObject([{ userName: "ada", state: "valid" }]);
    await useCases.revokeClientCertificate(issued.fingerprint, { password: PASSWORD }, acting);
    expect(useCases.clientCertificates(acting, true)).toMatchObject([{ state: "revoked" }]);
    expect(mesh.trust.view.clientCertificates.get(issued.fingerprint)?.revoked).toBe(true);
  });

  it("sign pending node certificate requests as a side effect of being issued", async () => {
    const mesh = await certificateMesh();
    const { useCases } = await start(mesh);
    const gate = await mesh.admit("gate");
    const waiting = mesh.certificatesOf(gate, new TestNames("gate", []));
    await waiting.start();
    await waiting.settled();
    await useCases.issueClientCertificate(await body(mesh), actingAs(mesh));
    await waiting.settled();
    expect(waiting.served().authority?.commonName).toBe("gate authority");
    await waiting.stop();
  });

  it("are refused for a wrong password, an unknown user or an invalid request", async () => {
    const mesh = await certificateMesh();
    const { useCases } = await start(mesh);
    const acting = actingAs(mesh);
    const issue = async (change: object) =>
      useCases.issueClientCertificate({ ...(await body(mesh)), ...change }, acting);
    await expect(issue({ password: "wrong wrong wrong" })).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
    });
    await expect(issue({ userId: "user-0000000000000000" })).rejects.toMatchObject({
      details: { fields: [{ field: "userId" }] },
    });
    await expect(issue({ request: "none" })).rejects.toMatchObject({
      details: { fields: [{ field: "request" }] },
    });
    await expect(
      useCases.revokeClientCertificate("0".repeat(64), { password: PASSWORD }, acting),
    ).rejects.toMatchObject({ code: "NOT_FOUND" });
    expect(mesh.trust.view.clientCertificates.size).toBe(0);
  });

  it("expire no later than the root certificate", async () => {
    const mesh = await certificateMesh();
    const { useCases } = await start(mesh);
    const root = readCertificate(mesh.rootPem);
    mesh.clock.jumpTo(root.notAfterMs - 30 * DAY_MS);
    const issued = await useCases.issueClientCertificate(await body(mesh), actingAs(mesh));
    expect(Date.parse(issued.expiresAt)).toBe(root.notAfterMs);
  });
});

describe("an address that two nodes claim", () => {
  async function withConflict(siteOf: (node: string) => string) {
    const mesh = await certificateMesh();
    const { useCases } = await start(mesh, siteOf);
    const cabin = await startCertified(mesh, "cabin", []);
    cabin.names.rename("cabin", ["192.168.1.20"]);
    // One check notices the address, and the next finds that it has settled.
    for (let check = 0; check < 2; check++) {
      await mesh.clock.advance(3_600_000);
      await cabin.certificates.settled();
    }
    return (shareAddress?: string) => useCases.certify({ password: PASSWORD, shareAddress }, actingAs(mesh));
  }

  it("is shared between sites only once an admin has confirmed it", async () => {
    const certify = await withConflict((node) => node);
    expect(await certify()).toMatchObject({ waiting: [], conflicts: [{ address: "192.168.1.20" }] });
    expect(await certify("192.168.1.20")).toMatchObject({ waiting: [], conflicts: [] });
  });

  it("cannot be shared within one site", async () => {
    const certify = await withConflict(() => "home");
    await expect(certify("192.168.1.20")).rejects.toMatchObject({
      details: { fields: [{ field: "shareAddress" }] },
    });
  });
});
