import { hash } from "node:crypto";
import { type Access, DAY_MS, type Rule, rulesAllow, type UserChange } from "@pi-controller/schema";
import { newTokenId, SIGNATURES_PER_LIST } from "@pi-controller/trust";
import { endGrants } from "@pi-controller/trust/ended-grants";
import { TEST_PASSWORD, testMesh } from "@pi-controller/trust/testing";
import { decodeJwt } from "jose/jwt/decode";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Acting, PresentedCredentials } from "../caller.ts";
import { acting, origin } from "../testing/logins.ts";
import { as, startSide } from "../users/users.fixture.ts";
import { Intents, lastingSigner } from "./intents.ts";
import { formerRulesOf, hashOf, lastingRulesOf, listsInUse } from "./kept-signatures.ts";
import { keepSignatures } from "./withdrawal.ts";

const digest = hash("sha256", "protect the boiler");
const password = TEST_PASSWORD;
const newPassword = "another long password";
const LAMP: Access = { verb: "update", resource: "nodes", name: "lamp" };
const LAMP_RULE: Rule = { verbs: ["update"], resources: ["nodes"], names: ["lamp"] };
const READ_RULE: Rule = { verbs: ["get"], resources: ["nodes"] };

/** Bob has the role `helper`, and has signed one record in a session and one with a token that may only read. */
async function setUp() {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const { trust } = mesh;
  const side = await startSide(mesh, trust);
  const { logins, users } = side;
  const intents = new Intents({ trust, store: logins.store, nodeKey: mesh.node.key });
  const ada = await as(side, "ada", password);
  await users.putRole("helper", { rules: [LAMP_RULE, READ_RULE], password }, ada);
  const { id } = await users.create({ name: "bob", roles: ["helper"], newPassword: password, password }, ada);
  const { principal, secret } = await logins.sessions.login({ userName: "bob", password }, origin());
  const bob = acting(principal);
  const token = await logins.apiTokens.create(
    { name: "script", expiresInDays: 1, scope: [READ_RULE], password },
    bob,
  );
  async function sign(credentials: PresentedCredentials = { session: secret }): Promise<string> {
    const signer = await logins.authenticator.authenticate(credentials, origin());
    return intents.sign(acting(signer ?? principal), credentials, digest, 1_000);
  }
  const [bySession, byToken] = [await sign(), await sign({ bearer: token.token })];
  logins.signatures.push(bySession, byToken);
  return {
    ...{ ada, bob, bySession, byToken, id, intents, logins, mesh, sign, token, trust, users },
    change: (change: Omit<UserChange, "password">, by: Acting = ada) =>
      users.change(id, { ...change, password }, by),
    changePassword: () => logins.sessions.changePassword({ password, newPassword }, bob),
    /** Whether a node that has never seen the signature grants it this right. */
    allows: async (signature: string, access: Access = LAMP): Promise<boolean> => {
      const { problem, signer } = await intents.examine(signature, digest);
      return problem === undefined && rulesAllow(signer.rules, access);
    },
  };
}
type Story = Awaited<ReturnType<typeof setUp>>;

const READ: Access = { verb: "get", resource: "nodes" };
const withdrawals: Readonly<Record<string, (story: Story, by: Acting) => Promise<unknown>>> = {
  "removing the user": ({ id, users }, by) => users.remove(id, { password }, by),
  "disabling the user": ({ change }, by) => change({ disabled: true }, by),
  "demoting the user": ({ change }, by) => change({ roles: [] }, by),
  "resetting the password": ({ change }, by) => change({ newPassword }, by),
  "narrowing the role": ({ users }, by) => users.putRole("helper", { rules: [], password }, by),
};

describe.each(Object.entries(withdrawals))("%s", (_what, withdraw) => {
  it("keeps the user's signatures with their rights, and no later one", async () => {
    const story = await setUp();
    const backdated = await story.sign();
    await withdraw(story, story.ada);
    const { allows, bySession, byToken } = story;
    expect([await allows(bySession), await allows(byToken, READ), await allows(backdated)]).toEqual([
      true,
      true,
      false,
    ]);
  });

  it("keeps a token's signature within the token's scope", async () => {
    const story = await setUp();
    await withdraw(story, story.ada);
    const signerIn = await lastingSigner(story.byToken, digest, story.trust.view);
    expect(signerIn(story.trust.view)?.rules).toEqual([READ_RULE]);
  });

  it("ends even the signatures of an earlier list after a theft", async () => {
    const story = await setUp();
    await story.users.putRole("helper", { rules: [LAMP_RULE], password }, story.ada);
    await withdraw(story, { ...story.ada, stolen: true });
    expect([await story.allows(story.bySession), formerRulesOf(story.trust.view, story.id)]).toEqual([
      false,
      [],
    ]);
  });
});

describe("a kept signature", () => {
  it("is recalled with its removed author's name and rights", async () => {
    const { ada, bySession, id, intents, users } = await setUp();
    await users.remove(id, { password }, ada);
    const { credential, holdsRole, signer } = intents.recall(bySession);
    expect([credential, signer?.userName, holdsRole("helper"), holdsRole("admin")]).toEqual([
      "valid",
      "bob",
      true,
      false,
    ]);
  });

  it("is not valid for another record", async () => {
    const { bySession, change, intents } = await setUp();
    await change({ disabled: true });
    expect((await intents.examine(bySession, hash("sha256", "other"))).problem).toBe("invalid");
  });

  it("cannot start a one-off action", async () => {
    const { bySession, change, intents } = await setUp();
    await change({ disabled: true });
    await expect(intents.verify(bySession, digest)).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  });

  it("ends with the theft of its node, on which the token was created too", async () => {
    const { allows, bySession, byToken, change, id, mesh, trust } = await setUp();
    await change({ newPassword });
    const theft = { kind: "revocation", node: mesh.node.node, memberVersion: 1, reason: "", by: id } as const;
    await trust.publish([trust.sign(theft, [mesh.authority])]);
    expect([await allows(bySession), await allows(byToken, READ)]).toEqual([false, false]);
  });

  it("stays ended if its revoked token is reported as stolen, and its user is then removed", async () => {
    const { ada, allows, bob, byToken, id, logins, token, users } = await setUp();
    await logins.apiTokens.revoke(token.id, { password }, ada);
    expect(await allows(byToken, READ)).toBe(true);
    await logins.apiTokens.revoke(token.id, { password }, { ...bob, stolen: true });
    await users.remove(id, { password }, ada);
    expect(await allows(byToken, READ)).toBe(false);
  });

  it("ends if its removed author is reported as stolen afterwards", async () => {
    const { ada, allows, bySession, id, intents, users } = await setUp();
    await users.remove(id, { password }, { ...ada, stolen: false });
    await users.remove(id, { password }, { ...ada, stolen: true });
    expect([await allows(bySession), intents.recall(bySession).isUserStolen]).toEqual([false, true]);
  });

  it("has no signer once its stolen author is enabled again", async () => {
    const { ada, bySession, change, intents } = await setUp();
    await change({ disabled: true }, { ...ada, stolen: true });
    await change({ newPassword });
    await change({ disabled: false });
    expect(intents.recall(bySession).signer).toBeUndefined();
  });

  it("is listed as that of a removed user once its stolen author is enabled again", async () => {
    const { ada, bySession, byToken, change, intents } = await setUp();
    await change({ disabled: true }, { ...ada, stolen: true });
    await change({ newPassword });
    await change({ disabled: false });
    const examined = await Promise.all([bySession, byToken].map((each) => intents.examine(each, digest)));
    expect(examined.map(({ problem }) => problem)).toEqual(["user-removed", "user-removed"]);
  });

  it("gives no right to a new object with the name of a deleted one", async () => {
    const { allows, bySession, change, mesh, trust } = await setUp();
    await change({ disabled: true });
    await endGrants({ trust, nodeKey: mesh.node.key }, ["nodes"], "lamp");
    expect([await allows(bySession), await allows(bySession, READ)]).toEqual([false, true]);
  });
});

describe("a user's own list", () => {
  it("keeps their signatures through a change of password, and no later one", async () => {
    const { allows, bySession, changePassword, sign } = await setUp();
    const backdated = await sign();
    await changePassword();
    expect([await allows(bySession), await allows(backdated)]).toEqual([true, false]);
  });

  it("keeps what their revoked token has signed, within its scope", async () => {
    const { allows, bob, byToken, logins, token } = await setUp();
    await logins.apiTokens.revoke(token.id, { password }, bob);
    expect([await allows(byToken, READ), await allows(byToken)]).toEqual([true, false]);
  });

  it("counts only with their current rights", async () => {
    const { ada, allows, bySession, change, changePassword } = await setUp();
    await changePassword();
    await change({ roles: [] }, { ...ada, stolen: true });
    expect(await allows(bySession)).toBe(false);
  });

  it("is taken into the authority's list when they are removed", async () => {
    const { ada, allows, bySession, changePassword, id, users } = await setUp();
    await changePassword();
    await users.remove(id, { password }, ada);
    expect(await allows(bySession)).toBe(true);
  });

  it("cannot state rights, or name another author", async () => {
    const { ada, changePassword, id, logins, trust } = await setUp();
    await changePassword();
    const key = await logins.keyring.unlockUser({ id }, newPassword);
    const forgeries = (trust.view.keptSignatures ?? []).flatMap((list) =>
      [{ rules: [LAMP_RULE] }, { author: String(ada.principal.userId) }].map((change) =>
        trust.sign({ ...list, ...change }, [key]),
      ),
    );
    expect(await trust.merge(forgeries)).toMatchObject({ accepted: [], rejected: [{}, {}] });
  });
});

describe("the list in a credential of 0.4.0", () => {
  /** As that release left it after a reset, which has voided the token. */
  async function afterOldReset() {
    const story = await setUp();
    const { change, id, logins, trust } = story;
    const signatures = logins.signatures.splice(0);
    await change({ newPassword });
    const { version: _, ...credential } = trust.view.credentials.get(id) ?? expect.unreachable();
    const carriedSignatures = {
      userVersion: trust.view.users.get(id)?.version ?? 0,
      hashes: signatures.map(hashOf),
    };
    const key = await logins.keyring.unlockUser({ id }, newPassword);
    await trust.publish([trust.sign({ ...credential, carriedSignatures }, [key])]);
    logins.signatures.push(...signatures);
    return story;
  }

  it("still counts, also after the next change of password", async () => {
    const { allows, bob, bySession, byToken, logins } = await afterOldReset();
    expect(await allows(bySession)).toBe(true);
    await logins.sessions.changePassword({ password: newPassword, newPassword: password }, bob);
    expect([await allows(bySession), await allows(byToken, READ)]).toEqual([true, true]);
  });

  it("does not give a lost token's job its role back when the user is removed", async () => {
    const { ada, byToken, id, intents, trust, users } = await afterOldReset();
    await users.remove(id, { password }, ada);
    expect(intents.recall(byToken).credential).toBe("gone");
    await expect(lastingSigner(byToken, digest, trust.view)).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
    });
  });
});

describe("the lists", () => {
  it("hold thousands of signatures, each only once", async () => {
    const { allows, change, logins, sign, trust } = await setUp();
    while (logins.signatures.length < 4 * SIGNATURES_PER_LIST + 50) logins.signatures.push(await sign());
    await change({ roles: [] });
    await change({ disabled: true });
    const listed = (trust.view.keptSignatures ?? []).flatMap(({ hashes }) => hashes);
    expect(listed).toHaveLength(logins.signatures.length);
    expect(await allows(logins.signatures.at(-1) ?? "")).toBe(true);
  });

  it("expire unless a node's records need them", async () => {
    const { allows, bySession, byToken, change, mesh, trust } = await setUp();
    await change({ newPassword });
    const credentials = listsInUse(trust.view, [bySession], () => false);
    await trust.publish([
      trust.sign({ kind: "credential-use", node: mesh.node.node, credentials }, [mesh.node.key]),
    ]);
    await mesh.clock.advance(3 * 365 * DAY_MS);
    trust.tidy();
    expect([await allows(bySession), await allows(byToken, READ)]).toEqual([true, false]);
  });

  it("keep a demoted user's rights for their formulas, even without a signature", async () => {
    const { change, id, logins, trust } = await setUp();
    logins.signatures.length = 0;
    await change({ roles: [] });
    expect(rulesAllow(formerRulesOf(trust.view, id), LAMP)).toBe(true);
    expect(listsInUse(trust.view, [], (user) => user === id)).toHaveLength(1);
  });
});

describe("the formulas of a user who is removed in good order", () => {
  it("keep that user's rights", async () => {
    const { ada, id, trust, users } = await setUp();
    await users.remove(id, { password }, ada);
    expect(rulesAllow(lastingRulesOf(trust.view, id, 0), LAMP)).toBe(true);
  });

  it("do not get back a right that was withdrawn after a theft", async () => {
    const { ada, id, trust, users } = await setUp();
    await users.putRole("helper", { rules: [READ_RULE], password }, { ...ada, stolen: true });
    await users.remove(id, { password }, { ...ada, stolen: false });
    const rules = lastingRulesOf(trust.view, id, 0);
    expect([rulesAllow(rules, READ), rulesAllow(rules, LAMP)]).toEqual([true, false]);
  });
});

it("a stolen user who is enabled again lends rights only to the formulas that they save afterwards", async () => {
  const { ada, change, id, trust } = await setUp();
  const beforeMs = trust.now();
  await change({ disabled: true }, { ...ada, stolen: true });
  await change({ newPassword });
  await change({ disabled: false });
  const allowed = [beforeMs, trust.now() + 1].map((atMs) =>
    rulesAllow(lastingRulesOf(trust.view, id, atMs), LAMP),
  );
  expect(allowed).toEqual([false, true]);
});

it("a user cannot prevent a withdrawal by listing a signature with an over-long credential", async () => {
  const { byToken, id: author, logins, mesh, trust } = await setUp();
  const key = await logins.keyring.unlockUser({ id: author }, password);
  const [header, , mark] = byToken.split(".");
  const claims = { ...decodeJwt(byToken), cred: "x".repeat(65) };
  const signature = [header, Buffer.from(JSON.stringify(claims)).toString("base64url"), mark].join(".");
  const list = { id: newTokenId(), author, rules: null, scope: null, hashes: [hashOf(signature)] };
  const expiresAt = new Date(trust.now() + DAY_MS).toISOString();
  await trust.publish([trust.sign({ kind: "kept-signatures", ...list, expiresAt, revoked: false }, [key])]);
  const components = { trust, validSignatures: async () => [signature] };
  await expect(keepSignatures(components, { users: [author] }, mesh.authority)).resolves.toHaveLength(1);
});
