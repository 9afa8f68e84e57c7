import type { NodeKey } from "@pi-controller/trust";
import { TEST_PASSWORD, type TestMesh, testMesh, testNode } from "@pi-controller/trust/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { principalOfUnixUser } from "../authentication/principal.ts";
import { acting, addAdmin, origin, type TestLogins, testLogins } from "../testing/logins.ts";
import { createEvidence, type Evidence } from "./evidence.ts";
import { Intents } from "./intents.ts";
import { EVIDENCE_TYPE } from "./jws.ts";
import { makeUserJwt } from "./user-jwt.ts";

let mesh: TestMesh;
let here: TestLogins;
let evidence: Evidence;
/** The node that the evidence is meant for. */
const THERE = testNode(1).key;
beforeEach(async () => {
  mesh = await testMesh();
  here = await testLogins(mesh.trust, mesh.clock, mesh.node.key);
  evidence = createEvidence({ ...here, clock: mesh.clock, nodeKey: mesh.node.key });
});
afterEach(async () => {
  for (const other of others.splice(0)) await other.dispose();
  await here.dispose();
  mesh.dispose();
});

const others: TestLogins[] = [];

/** Another node of the mesh, which receives the evidence. */
async function elsewhere(nodeKey: NodeKey) {
  const logins = await testLogins(mesh.another(), mesh.clock, nodeKey);
  others.push(logins);
  return { logins, evidence: createEvidence({ ...logins, clock: mesh.clock, nodeKey }) };
}

const login = () => here.sessions.login({ userName: "ada", password: TEST_PASSWORD }, origin());

describe("Evidence", () => {
  it("identifies the requesting user to another node", async () => {
    const { secret, principal } = await login();
    const text = await evidence.of(acting(principal), { session: secret }, THERE.node);
    const there = await elsewhere(THERE);
    // The second time, it is cached.
    for (const _ of [1, 2]) {
      const verified = await there.evidence.verify(text, mesh.node.node);
      expect(verified).toMatchObject({ userName: "ada", via: "jwt" });
    }
  });

  it("is accepted only by its target node, and only from the node that issued it", async () => {
    const { secret, principal } = await login();
    const text = await evidence.of(acting(principal), { session: secret }, THERE.node);
    const third = await elsewhere(testNode(2).key);
    const unbelieved = { code: "UNAUTHENTICATED" };
    await expect(third.evidence.verify(text, mesh.node.node)).rejects.toMatchObject(unbelieved);
    const there = await elsewhere(THERE);
    await expect(there.evidence.verify(text, testNode(2).key.node)).rejects.toMatchObject(unbelieved);
    // No API accepts it either.
    for (const { authenticator } of [here, there.logins, third.logins]) {
      await expect(authenticator.authenticate({ bearer: text }, origin())).rejects.toMatchObject(unbelieved);
    }
  });

  it("cannot be issued or forged for a Unix user", async () => {
    const principal = principalOfUnixUser("ada", mesh.node.node, mesh.trust.view.accessModel);
    const credentials = { unixUser: "ada" };
    const refused = { code: "PERMISSION_DENIED", message: expect.stringContaining("pictl login") };
    await expect(evidence.of(acting(principal), credentials, THERE.node)).rejects.toMatchObject(refused);
    const intents = new Intents({ ...here, nodeKey: mesh.node.key });
    await expect(intents.sign(acting(principal), credentials, "ab".repeat(32), 1_000)).rejects.toMatchObject(
      refused,
    );
    const there = await elsewhere(THERE);
    for (const userId of ["unix:ada", mesh.authority.user.user.id]) {
      const nowMs = mesh.trust.now();
      const facts = { meshId: mesh.trust.view.meshId, node: mesh.node.node, nowMs, endsAtMs: nowMs + 60_000 };
      const { token } = makeUserJwt(
        { type: EVIDENCE_TYPE, lifetimeMs: 60_000 },
        { via: "session", userId, sessionId: "made-up", delegation: "", nodeKey: mesh.node.key },
        facts,
        { aud: THERE.node },
      );
      await expect(there.evidence.verify(token, mesh.node.node)).rejects.toMatchObject({
        code: "UNAUTHENTICATED",
      });
    }
  });

  it("is rejected after its user's password has changed", async () => {
    await addAdmin(mesh);
    const { secret, principal } = await here.sessions.login(
      { userName: "grace", password: TEST_PASSWORD },
      origin(),
    );
    const text = await evidence.of(acting(principal), { session: secret }, THERE.node);
    const there = await elsewhere(THERE);
    await there.evidence.verify(text, mesh.node.node);
    const change = { password: TEST_PASSWORD, newPassword: "another-long-password" };
    await here.sessions.changePassword(change, acting(principal));
    await there.logins.trust.merge(mesh.trust.envelopes());
    await expect(there.evidence.verify(text, mesh.node.node)).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
    });
  });

  it("rate-limits a node that sends forgeries, but still accepts its known valid evidence", async () => {
    const { secret, principal } = await login();
    const text = await evidence.of(acting(principal), { session: secret }, THERE.node);
    const there = await elsewhere(THERE);
    await there.evidence.verify(text, mesh.node.node);
    const codes = new Set<string>();
    for (let attempt = 0; attempt < 150; attempt++) {
      await there.evidence
        .verify(`${text.slice(0, -6)}${attempt}`, mesh.node.node)
        .catch((error: { code: string }) => codes.add(error.code));
    }
    expect([...codes]).toEqual(["UNAUTHENTICATED", "RESOURCE_EXHAUSTED"]);
    // Its other users, whose evidence is not cached there yet, do not wait long either.
    const other = await login();
    const fresh = await evidence.of(acting(other.principal), { session: other.secret }, THERE.node);
    const verified = () => there.evidence.verify(fresh, mesh.node.node);
    await expect(verified()).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    await mesh.clock.advance(1_000);
    expect(await verified()).toMatchObject({ userName: "ada" });
    expect(await there.evidence.verify(text, mesh.node.node)).toMatchObject({ userName: "ada" });
  });

  it("is reused until one minute before it expires", async () => {
    const { secret, principal } = await login();
    const of = () => evidence.of(acting(principal), { session: secret }, THERE.node);
    const first = await of();
    await mesh.clock.advance(238_000);
    expect(await of()).toBe(first);
    await mesh.clock.advance(3_000);
    const second = await of();
    expect(second).not.toBe(first);
    expect(await of()).toBe(second);
  });

  it("differs for each user and each login", async () => {
    await addAdmin(mesh);
    const one = await login();
    const other = await login();
    const grace = await here.sessions.login({ userName: "grace", password: TEST_PASSWORD }, origin());
    const texts = await Promise.all(
      [one, other, grace].map(({ principal, secret }) =>
        evidence.of(acting(principal), { session: secret }, THERE.node),
      ),
    );
    expect(new Set(texts).size).toBe(3);
  });

  it("is not served from the cache after logout", async () => {
    const { secret, principal } = await login();
    const of = () => evidence.of(acting(principal), { session: secret }, THERE.node);
    await of();
    await here.sessions.logout(secret);
    await expect(of()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("is reissued after any change to the mesh's trust", async () => {
    const { secret, principal } = await login();
    const of = () => evidence.of(acting(principal), { session: secret }, THERE.node);
    const first = await of();
    await addAdmin(mesh);
    expect(await of()).not.toBe(first);
  });

  it("does not accept an API token as evidence", async () => {
    const { principal } = await login();
    const request = { name: "script", expiresInDays: 1, password: TEST_PASSWORD };
    const { token } = await here.apiTokens.create(request, acting(principal));
    await expect(evidence.verify(token, mesh.node.node)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    await expect(evidence.verify("", mesh.node.node)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });
});
