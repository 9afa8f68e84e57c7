import { hash } from "node:crypto";
import { silentLogger } from "@pi-controller/runtime";
import { DAY_MS } from "@pi-controller/schema";
import { newSeed, newUser, readCertificate } from "@pi-controller/trust";
import { certificateMesh, PASSWORD } from "@pi-controller/trust/certificates-testing";
import { newKeyPair } from "@pi-controller/trust/testing";
import { buildRequest } from "@pi-controller/trust/x509";
import { decodeJwt } from "jose";
import { describe, expect, it, vi } from "vitest";
import { jwtSource } from "../sessions/jwt-source.ts";
import { acting, origin } from "../testing/logins.ts";
import { DIGEST, testMembers } from "../testing/members.ts";
import { EVIDENCE_TYPE, INTENT_TYPE, signCompact } from "../tokens/jws.ts";
import { certificateLoginSeed } from "../tokens/login-key.ts";
import { CertificateUseCases } from "./certificate-use-cases.ts";

const NOT_LOGGED_IN = "has not logged in on the node";

/** Issues a certificate for one day to mona, who is a monitor. */
async function start() {
  const { authorityKey, clock, keyring, signCertificates, trust } = await certificateMesh();
  const members = await testMembers(trust, clock, authorityKey);
  const { here } = members;
  const fields = {
    name: "mona",
    roles: ["monitor"],
    oidcSubject: null,
    password: PASSWORD,
    createdMs: trust.now(),
  };
  const { envelopes, key } = await newUser({ signer: trust, hasher: here.hasher }, fields, authorityKey);
  await trust.publish(envelopes);
  const certificates = { served: vi.fn(), renew: vi.fn() };
  const useCases = new CertificateUseCases(
    {
      validSignatures: async () => [],
      node: here.nodeKey.node,
      trust,
      keyring,
      signCertificates,
      certificates,
      logger: silentLogger,
      nodeName: () => undefined,
      places: { addressesOf: () => [], siteOf: () => "" },
      onRootChanged: () => undefined,
    },
    { hsts: false },
  );
  const admin = acting(
    (await here.sessions.login({ userName: "ada", password: PASSWORD }, origin())).principal,
  );
  const request = await buildRequest("robot", newKeyPair());
  const { certificate, fingerprint } = await useCases.issueClientCertificate(
    { userId: key.user.id, name: "robot", request, expiresInDays: 1, password: PASSWORD },
    admin,
  );
  const der = readCertificate(certificate).parsed.raw;
  const claims = { sub: key.user.id, cred: fingerprint };
  return {
    ...members,
    admin,
    authorityKey,
    clock,
    trust,
    mona: key.user,
    credentials: { clientCertificate: fingerprint, clientCertificateDer: der },
    /** The data that `here` has once the certificate has been presented to it. */
    source: {
      via: "client-certificate",
      claims,
      loginSeed: certificateLoginSeed(der),
      nodeKey: here.nodeKey,
    } as const,
    revokeCertificate: () => useCases.revokeClientCertificate(fingerprint, { password: PASSWORD }, admin),
  };
}

describe("a client certificate", () => {
  it("can call other nodes and sign with its user's rights", async () => {
    const { credentials, forward, sign, there } = await start();
    const mona = { userName: "mona", roles: ["monitor"] };
    expect(await forward(credentials)).toMatchObject(mona);
    expect(await there.intents.verify(await sign(credentials), DIGEST)).toMatchObject(mona);
  });

  it("cannot be impersonated by a node that only has the mesh's stored data", async () => {
    const { credentials, forge, source, stolen, trust } = await start();
    const statement = trust.view.clientCertificates.get(credentials.clientCertificate);
    const fingerprint = Buffer.from(credentials.clientCertificate, "hex");
    const publicKey = Buffer.from(statement?.loginKey ?? "", "base64url");
    for (const loginSeed of [newSeed(), fingerprint, certificateLoginSeed(fingerprint), publicKey]) {
      await expect(forge(stolen, { ...source, loginSeed, nodeKey: stolen.nodeKey })).rejects.toThrow(
        NOT_LOGGED_IN,
      );
    }
  });

  it("cannot be forwarded without a member's key", async () => {
    const { forge, here, source, stolen } = await start();
    await expect(forge(here, { ...source, nodeKey: stolen.nodeKey })).rejects.toThrow("signature is invalid");
  });

  it("leaks nothing reusable in a signature, even to someone with the node's key", async () => {
    const { credentials, here, sign, there } = await start();
    const claims = decodeJwt(await sign(credentials));
    const kid = here.nodeKey.node;
    const digest = hash("sha256", "another action");
    const intent = signCompact({ typ: INTENT_TYPE, kid }, { ...claims, digest }, here.nodeKey);
    await expect(there.intents.verify(intent, digest)).rejects.toThrow(NOT_LOGGED_IN);
    const evidence = signCompact({ typ: EVIDENCE_TYPE, kid }, claims, here.nodeKey);
    await expect(there.evidence.verify(evidence, kid)).rejects.toThrow(NOT_LOGGED_IN);
  });

  it("cannot be used to impersonate another user", async () => {
    const { admin, forge, here, source } = await start();
    const claims = { ...source.claims, sub: admin.principal.userId ?? "" };
    await expect(forge(here, { ...source, claims })).rejects.toThrow("unknown, expired or revoked");
  });

  it("stops working on all nodes when it expires, but its lasting signatures stay valid", async () => {
    const { clock, credentials, forge, here, sign, source, there } = await start();
    const signature = await sign(credentials);
    await clock.advance(DAY_MS);
    await expect(forge(here, source)).rejects.toThrow("unknown, expired or revoked");
    expect(await there.intents.verifyLasting(signature, DIGEST)).toMatchObject({ userName: "mona" });
  });

  it("stops working on all nodes when revoked, including its signatures and open streams", async () => {
    const { credentials, forge, here, revokeCertificate, sign, source, there } = await start();
    const signature = await sign(credentials);
    const principal = await here.authenticator.authenticate(credentials, origin());
    if (principal === undefined) throw new Error("The certificate is valid");
    const { token } = await here.sessions.jwt(acting(principal), credentials);
    const elsewhere = await there.authenticator.authenticate({ bearer: token }, origin());
    expect(elsewhere && there.authenticator.stillValid(elsewhere)).toBe(true);
    await revokeCertificate();
    expect(elsewhere && there.authenticator.stillValid(elsewhere)).toBe(false);
    expect(() => jwtSource({ principal }, credentials, here)).toThrow("was revoked");
    await expect(forge(here, source)).rejects.toThrow("unknown, expired or revoked");
    await expect(there.intents.verifyLasting(signature, DIGEST)).rejects.toThrow("revoked");
    expect(await there.intents.examine(signature, DIGEST)).toMatchObject({
      signer: { userName: "mona" },
      problem: "credential-revoked",
    });
  });

  it("stops working on all nodes when its user is disabled", async () => {
    const { authorityKey, forge, here, mona, source, trust } = await start();
    await trust.publish([trust.sign({ ...mona, version: 2, disabled: true }, [authorityKey])]);
    await expect(forge(here, source)).rejects.toThrow("disabled");
  });

  it("cannot be forwarded by a revoked node", async () => {
    const { forge, here, revoke, source } = await start();
    await revoke(here);
    await expect(forge(here, source)).rejects.toThrow("not issued by a member");
  });

  it("only works on the local node if it has no login key", async () => {
    const { authorityKey, credentials, forge, forward, here, sign, source, trust } = await start();
    const statement = trust.view.clientCertificates.get(credentials.clientCertificate);
    if (statement === undefined) throw new Error("The certificate was issued");
    await trust.publish([trust.sign({ ...statement, version: 2, loginKey: undefined }, [authorityKey])]);
    expect(await here.authenticator.authenticate(credentials, origin())).toMatchObject({ userName: "mona" });
    const refusal = {
      code: "PERMISSION_DENIED",
      message: expect.stringContaining("ask an admin for a new one"),
    };
    await expect(forward(credentials)).rejects.toMatchObject(refusal);
    await expect(sign(credentials)).rejects.toMatchObject(refusal);
    await expect(forge(here, source)).rejects.toThrow(NOT_LOGGED_IN);
  });
});
