import { hash } from "node:crypto";
import { DAY_MS, type MeshError } from "@pi-controller/schema";
import type { StatementOf } from "@pi-controller/trust";
import { TEST_PASSWORD, type TestMesh, testMesh, testNode } from "@pi-controller/trust/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { acting, addAdmin, origin, type TestLogins, testLogins } from "../testing/logins.ts";
import { firstIntents, Intents, verifyIntent } from "./intents.ts";
import { ACCESS_TYPE, INTENT_TYPE, signCompact } from "./jws.ts";
import { verifyUserJwt } from "./user-jwt.ts";

const digest = hash("sha256", "open the valve");

let mesh: TestMesh;
let here: TestLogins;
let intents: Intents;
beforeEach(async () => {
  mesh = await testMesh();
  here = await testLogins(mesh.trust, mesh.clock, mesh.node.key);
  intents = new Intents({ trust: mesh.trust, store: here.store, nodeKey: mesh.node.key });
});
afterEach(async () => {
  await here.dispose();
  mesh.dispose();
});

const login = () => here.sessions.login({ userName: "ada", password: TEST_PASSWORD }, origin());
const refusal = (run: Promise<unknown>) =>
  run.then(
    () => "accepted",
    (error: MeshError) => `${error.code} ${error.message}`,
  );

async function signed(validForMs = DAY_MS) {
  const { secret, principal } = await login();
  const text = await intents.sign(acting(principal), { session: secret }, digest, validForMs);
  return { text, secret, principal };
}

async function withToken() {
  const { principal } = await login();
  const scope = [{ verbs: ["update" as const], resources: ["gpio" as const] }];
  const request = { name: "script", scope, expiresInDays: 1, password: TEST_PASSWORD };
  const made = await here.apiTokens.create(request, acting(principal));
  const owner = await here.authenticator.authenticate({ bearer: made.token }, origin());
  if (owner === undefined) throw new Error("expected a principal");
  return { made, owner, principal };
}

async function changeAda(fields: Partial<StatementOf<"user">>): Promise<void> {
  const [ada] = here.trust.view.users.values();
  if (ada === undefined) throw new Error("expected a user");
  const { version: _, issuedAt: __, ...user } = ada;
  await mesh.trust.publish([mesh.trust.sign({ ...user, ...fields }, [mesh.authority])]);
}

describe("an intent", () => {
  it("identifies its signer on every node, with their current roles", async () => {
    await addAdmin(mesh);
    const { text } = await signed();
    const there = new Intents({ trust: mesh.another(), store: here.store, nodeKey: testNode(1).key });
    expect(await there.verify(text, digest)).toMatchObject({ userName: "ada", roles: ["admin"] });
    await changeAda({ roles: ["monitor"] });
    expect((await intents.verify(text, digest)).roles).toEqual(["monitor"]);
  });

  it("is valid only for the digest that was signed", async () => {
    const { text } = await signed();
    const other = hash("sha256", "close the valve");
    expect(await refusal(intents.verify(text, other))).toMatch(
      /^UNAUTHENTICATED .*does not match the content/,
    );
    expect(await refusal(intents.verify(text, ""))).toContain("UNAUTHENTICATED");
  });

  it("is not interchangeable with a bearer token", async () => {
    const { text, secret, principal } = await signed();
    expect(await refusal(here.authenticator.authenticate({ bearer: text }, origin()))).toContain('"typ"');
    const { token } = await here.sessions.jwt(acting(principal), { session: secret });
    expect(await refusal(intents.verify(token, digest))).toContain('"typ"');
    // A member that has seen it cannot sign it with its own key either.
    const [, body = ""] = text.split(".");
    const claims = JSON.parse(Buffer.from(body, "base64url").toString()) as object;
    const thief = testNode(1);
    const forged = signCompact({ typ: ACCESS_TYPE, kid: thief.node }, claims, thief.key);
    expect(await refusal(here.authenticator.authenticate({ bearer: forged }, origin()))).toContain(
      "not issued by a member",
    );
    // The node that signed it cannot turn it into an equally long-lived bearer token either.
    const long = signCompact({ typ: ACCESS_TYPE, kid: mesh.node.node }, claims, mesh.node.key);
    expect(await refusal(here.authenticator.authenticate({ bearer: long }, origin()))).toContain("too long");
  });

  it("is valid for the requested time, up to 7 days", async () => {
    const { text, secret, principal } = await signed(60_000);
    await mesh.clock.advance(120_000);
    expect(await refusal(intents.verify(text, digest))).toContain("expired");
    const sign = (validForMs: number) =>
      refusal(intents.sign(acting(principal), { session: secret }, digest, validForMs));
    expect(await sign(6 * DAY_MS)).toBe("accepted");
    expect(await sign(7 * DAY_MS)).toMatch(/^FAILED_PRECONDITION .*expires too soon/);
    for (const wrong of [7 * DAY_MS + 1, 0, -1, Number.NaN]) {
      expect(await sign(wrong)).toContain("INVALID_ARGUMENT");
    }
  });

  it("passes verifyLasting after it expires, until its user is disabled", async () => {
    await addAdmin(mesh);
    const { text } = await signed(60_000);
    await mesh.clock.advance(400 * DAY_MS);
    expect(await refusal(intents.verify(text, digest))).toContain("expired");
    expect(await intents.verifyLasting(text, digest)).toMatchObject({ userName: "ada" });
    expect(await refusal(intents.verifyLasting(text, hash("sha256", "another")))).toContain(
      "does not match the content",
    );
    expect(await refusal(intents.verifyLasting("no token", digest))).toContain("UNAUTHENTICATED");
    await changeAda({ disabled: true });
    expect(await refusal(intents.verifyLasting(text, digest))).toContain("UNAUTHENTICATED");
  });

  it("passes verifyFormer after its API token is revoked", async () => {
    const { made, owner, principal } = await withToken();
    const text = await intents.sign(acting(owner), { bearer: made.token }, digest, 60_000);
    await here.apiTokens.revoke(made.id, { password: TEST_PASSWORD }, acting(principal));
    expect(await refusal(intents.verifyLasting(text, digest))).toContain("UNAUTHENTICATED");
    expect(await intents.examine(text, digest)).toMatchObject({
      signer: { userName: "ada" },
      problem: "credential-revoked",
    });
    expect(await intents.examine(text, hash("sha256", "another"))).toEqual({
      signer: undefined,
      problem: "invalid",
    });
  });

  it("is recalled with the user's current rights, regardless of the credential's state", async () => {
    await addAdmin(mesh);
    const { made, owner, principal } = await withToken();
    const text = await intents.sign(acting(owner), { bearer: made.token }, digest, 60_000);
    await here.apiTokens.revoke(made.id, { password: TEST_PASSWORD }, acting(principal));
    await changeAda({ roles: ["monitor"] });
    expect(intents.recall(text)).toMatchObject({
      signer: { userName: "ada", roles: ["monitor"] },
      isNodeTrusted: true,
    });
    await changeAda({ disabled: true });
    expect(intents.recall(text).signer).toBeUndefined();
  });

  it("is recalled as untrusted once its node is no longer a member", async () => {
    const { text } = await signed();
    const trust = { view: { ...mesh.trust.view, members: new Map() }, now: () => mesh.trust.now() };
    expect(new Intents({ trust, store: here.store, nodeKey: mesh.node.key }).recall(text).isNodeTrusted).toBe(
      false,
    );
  });

  it("stays valid once its node has left in good order, unlike a bearer token from that node", async () => {
    const { text } = await signed();
    const { node } = mesh.node;
    const departure = { node, by: node, keepsSignatures: true } as StatementOf<"revocation">;
    const view = { ...mesh.trust.view, members: new Map(), revocations: new Map([[node, departure]]) };
    const trust = { view, now: () => mesh.trust.now() };
    const later = new Intents({ trust, store: here.store, nodeKey: mesh.node.key });
    expect(await later.verifyLasting(text, digest)).toMatchObject({ userName: "ada" });
    expect(later.recall(text).isNodeTrusted).toBe(true);
    const asBearer = verifyUserJwt({ type: INTENT_TYPE, lifetimeMs: DAY_MS }, text, view, trust.now());
    await expect(asBearer).rejects.toThrow("not issued by a member");
  });

  it("stays valid after its session ends", async () => {
    const { text, secret } = await signed();
    await here.sessions.logout(secret);
    expect(await intents.verify(text, digest)).toMatchObject({ userName: "ada" });
  });

  it("becomes invalid when its user is disabled or the password changes", async () => {
    await addAdmin(mesh);
    const first = await signed();
    const change = { password: TEST_PASSWORD, newPassword: "another long password" };
    const { text } = first;
    await changeAda({ disabled: true, sessionsSince: 2 });
    expect(await refusal(intents.verify(text, digest))).toContain("disabled");
    await changeAda({ disabled: false });
    expect(await refusal(intents.verify(text, digest))).toContain("log in again");
    const second = await signed();
    await here.sessions.changePassword(change, acting(second.principal));
    expect(await refusal(intents.verify(second.text, digest))).toContain("log in again");
  });

  it("is limited to the scope and lifetime of the API token that signed it", async () => {
    const { made, owner, principal } = await withToken();
    const sign = (validForMs: number) =>
      intents.sign(acting(owner), { bearer: made.token }, digest, validForMs);
    const text = await sign(3_600_000);
    expect((await intents.verify(text, digest)).rules).toEqual([{ verbs: ["update"], resources: ["gpio"] }]);
    expect(await refusal(sign(2 * DAY_MS))).toMatch(/^FAILED_PRECONDITION .*expires too soon/);
    await here.apiTokens.revoke(made.id, { password: TEST_PASSWORD }, acting(principal));
    expect(await refusal(intents.verify(text, digest))).toContain("UNAUTHENTICATED");
  });

  it("becomes invalid when the node that issued it is revoked", async () => {
    const { text } = await signed();
    const [ada] = here.trust.view.users.values();
    const revocation = {
      kind: "revocation",
      node: mesh.node.node,
      memberVersion: 1,
      reason: "stolen",
      by: ada?.id ?? "",
    } as const;
    await mesh.trust.publish([mesh.trust.sign(revocation, [mesh.authority])]);
    expect(await refusal(intents.verify(text, digest))).toContain("not issued by a member");
  });

  it("cannot be signed with a forwarded JWT, or for an invalid digest", async () => {
    const { secret, principal } = await login();
    const { token } = await here.sessions.jwt(acting(principal), { session: secret });
    const forwarded = await here.authenticator.authenticate({ bearer: token }, origin());
    if (forwarded === undefined) throw new Error("expected a principal");
    const run = intents.sign(acting(forwarded), { bearer: token }, digest, DAY_MS);
    expect(await refusal(run)).toMatch(/^PERMISSION_DENIED .*log in with your password/);
    const noDigest = intents.sign(acting(principal), { session: secret }, "open the valve", DAY_MS);
    expect(await refusal(noDigest)).toContain("INVALID_ARGUMENT");
  });

  it.each(["", "a.b.c", "pic_", "x".repeat(100_000)])("is rejected if it is %j", async (text) => {
    expect(await refusal(intents.verify(text, digest))).toContain("UNAUTHENTICATED");
  });
});

it("that is signed while a mesh is created is valid only in that mesh", async () => {
  const { authority, founded, node, trust } = mesh;
  const digest = "ab".repeat(32);
  const nowMs = trust.now();
  const sign = firstIntents({ ...founded, admin: authority.user, nodeKey: node.key, nowMs });
  expect((await verifyIntent(sign(digest), digest, trust.view, nowMs)).userId).toBe(authority.user.user.id);
  const other = await testMesh("other");
  await expect(verifyIntent(sign(digest), digest, other.trust.view, nowMs)).rejects.toThrow("not valid");
  other.dispose();
});
