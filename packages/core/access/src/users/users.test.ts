import { seededRandom, shuffle } from "@pi-controller/runtime";
import type { UserChange, UserCreation } from "@pi-controller/schema";
import { overdueStatements, type StatementOf, type Trust } from "@pi-controller/trust";
import { TEST_PASSWORD, type TestMesh, testMesh } from "@pi-controller/trust/testing";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import type { Acting, Principal } from "../caller.ts";
import { origin } from "../testing/logins.ts";
import { as, failure, meet, type Side, startSide } from "./users.fixture.ts";

const BOB_PASSWORD = "bob's own password";

let mesh: TestMesh;
let here: Side;
let ada: Acting;
beforeEach(async () => {
  mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  here = await side(mesh.trust);
  ada = await as(here, "ada", TEST_PASSWORD);
});

const side = (trust: Trust) => startSide(mesh, trust);
const create = (fields: Partial<UserCreation> = {}, at = here, by = ada) =>
  at.users.create(
    { name: "bob", roles: ["operator"], newPassword: BOB_PASSWORD, password: TEST_PASSWORD, ...fields },
    by,
  );
const change = (id: string, fields: Partial<UserChange>, at = here, by = ada) =>
  at.users.change(id, { password: TEST_PASSWORD, ...fields }, by);
const keepers = ({ logins }: Side) => Object.keys(logins.trust.view.authorityBoxes?.boxes ?? {}).toSorted();

describe("Users", () => {
  it("enables a user who was disabled as stolen only after a password reset", async () => {
    const { id } = await create();
    await change(id, { disabled: true }, here, { ...ada, stolen: true });
    await expect(change(id, { disabled: false })).rejects.toThrow("reset their password");
    await change(id, { newPassword: "another long password" });
    expect(await change(id, { disabled: false })).toMatchObject({ disabled: false });
  });

  it("creates no user for a caller who gave up while the request waited", async () => {
    let hasLeft = false;
    const beginChange = () => {
      if (hasLeft) throw new Error("left");
    };
    const [first, second] = [create(), create({ name: "eve" }, here, { ...ada, beginChange })];
    hasLeft = true;
    await Promise.all([first, expect(second).rejects.toThrow("left")]);
    expect(here.users.list(ada).map(({ name }) => name)).toEqual(["ada", "bob"]);
  });

  it("creates a user who can log in on every node with the given role", async () => {
    const bob = await create();
    expect(bob).toMatchObject({ name: "bob", roles: ["operator"], canUnseal: false, self: false });
    const there = await side(mesh.another());
    const principal = (await as(there, "bob", BOB_PASSWORD)).principal;
    expect(principal).toMatchObject({ userName: "bob", roles: ["operator"], canUnseal: false });
    expect(here.changes).toEqual(["bob: created with roles: operator"]);
    expect(here.users.list(ada).map(({ name, self }) => [name, self])).toEqual([
      ["ada", true],
      ["bob", false],
    ]);
  });

  it("rejects an unknown role or a name that is taken", async () => {
    const unknown = await failure(create({ roles: ["monitor", "wizard"] }));
    expect(unknown.code).toBe("INVALID_ARGUMENT");
    expect(unknown.details.fields).toEqual([{ field: "roles[1]", message: "role wizard does not exist" }]);
    expect((await failure(create({ name: "ada" }))).code).toBe("ALREADY_EXISTS");
  });

  it("creates only one of two concurrent users with the same name", async () => {
    const results = await Promise.allSettled([create(), create()]);
    expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected"]);
  });

  it("requires the acting user's password for every change", async () => {
    expect((await failure(create({ password: "wrong" }))).code).toBe("UNAUTHENTICATED");
    expect(here.users.list(ada)).toHaveLength(1);
  });

  it("lets only admins change users, even if another role has the right", async () => {
    await here.users.putRole(
      "almighty",
      { rules: [{ verbs: ["*"], resources: ["*"] }], password: TEST_PASSWORD },
      ada,
    );
    const bob = await create({ roles: ["almighty"] });
    const by = await as(here, "bob", BOB_PASSWORD);
    const escalation = { roles: ["admin"], password: BOB_PASSWORD };
    expect((await failure(here.users.change(bob.id, escalation, by))).code).toBe("PERMISSION_DENIED");
    // Claiming to have that ability does not help either.
    const forged = { ...by, principal: { ...by.principal, canUnseal: true, roles: ["admin"] } };
    expect((await failure(here.users.change(bob.id, escalation, forged))).code).toBe("PERMISSION_DENIED");
  });

  it("requires a password login for changes by an OpenID user", async () => {
    const principal: Principal = { ...ada.principal, via: "oidc" };
    const error = await failure(create({}, here, { ...ada, principal }));
    expect(error.code).toBe("PERMISSION_DENIED");
    expect(error.message).toContain("needs your password");
  });

  it("grants and withdraws the authority key together with the admin role", async () => {
    const bob = await create({ roles: ["admin"] });
    expect(bob.canUnseal).toBe(true);
    const by = await as(here, "bob", BOB_PASSWORD);
    const eve = await here.users.create(
      { name: "eve", roles: [], newPassword: "eve's own password", password: BOB_PASSWORD },
      by,
    );
    expect(eve.name).toBe("eve");
    expect((await change(bob.id, { roles: ["monitor"] })).canUnseal).toBe(false);
    expect(keepers(here)).toEqual([ada.principal.userId]);
    const error = await failure(here.logins.keyring.unlockAuthority(bob.id, BOB_PASSWORD));
    expect(error.code).toBe("PERMISSION_DENIED");
  });

  it.each<[string, Partial<UserChange>]>([
    ["disabling", { disabled: true }],
    ["demoting", { roles: ["operator"] }],
  ])("keeps the last admin from %s themselves", async (_, fields) => {
    const id = ada.principal.userId ?? "";
    expect((await failure(change(id, fields))).code).toBe("FAILED_PRECONDITION");
    expect((await failure(here.users.remove(id, { password: TEST_PASSWORD }, ada))).code).toBe(
      "FAILED_PRECONDITION",
    );
    await create({ roles: ["admin"] });
    expect(await change(id, fields)).toMatchObject({ id, canUnseal: false });
  });

  it("tells a session's browser that its user is disabled, for as long as that is so", async () => {
    const bob = await create();
    const { sessions } = here.logins;
    await sessions.login({ userName: "bob", password: BOB_PASSWORD }, { ...origin(), pageKey: "key" });
    await change(bob.id, { disabled: true });
    expect(["key", "another"].map((each) => sessions.disabledUserOf(each))).toEqual([bob.id, undefined]);
    await change(bob.id, { disabled: false });
    expect(sessions.disabledUserOf("key")).toBeUndefined();
  });

  it("ends all sessions and tokens of a disabled user", async () => {
    const bob = await create();
    const there = await side(mesh.another());
    const by = await as(there, "bob", BOB_PASSWORD);
    expect(there.logins.sessions.list(by, false)).toHaveLength(1);
    // Disabled and enabled again before the other node hears of either.
    await change(bob.id, { disabled: true });
    await change(bob.id, { disabled: false });
    await meet(here, there);
    expect(there.logins.sessions.list(by, false)).toEqual([]);
    expect(there.logins.authenticator.stillValid(by.principal)).toBe(false);
    expect((await as(there, "bob", BOB_PASSWORD)).principal.userName).toBe("bob");
    expect(here.changes.slice(1)).toEqual(["bob: disabled", "bob: enabled"]);
  });

  it("replaces a user's keys on a password reset, invalidating the old credentials", async () => {
    const bob = await create({ roles: ["admin"] });
    const by = await as(here, "bob", BOB_PASSWORD);
    const token = await here.logins.apiTokens.create(
      { name: "script", expiresInDays: 1, password: BOB_PASSWORD },
      by,
    );
    await change(bob.id, { newPassword: "a fresh password" });
    expect((await failure(as(here, "bob", BOB_PASSWORD))).code).toBe("UNAUTHENTICATED");
    expect(here.logins.authenticator.stillValid(by.principal)).toBe(false);
    const bearer = here.logins.authenticator.authenticate({ bearer: token.token }, origin());
    expect((await failure(bearer)).code).toBe("UNAUTHENTICATED");
    const again = await as(here, "bob", "a fresh password");
    expect(again.principal.canUnseal).toBe(true);
    const authority = await here.logins.keyring.unlockAuthority(bob.id, "a fresh password");
    authority.wipe();
  });

  it("stores a display name separately from the login name", async () => {
    const { id } = await create();
    await change(id, { displayName: "Jürgen Groß" });
    expect(here.users.get(id, ada)).toMatchObject({ name: "bob", displayName: "Jürgen Groß" });
    await change(id, { roles: ["monitor"] });
    expect(here.users.get(id, ada).displayName).toBe("Jürgen Groß");
    await change(id, { displayName: null });
    expect(here.users.get(id, ada)).not.toHaveProperty("displayName");
  });

  it("keeps sessions after a role change", async () => {
    const bob = await create();
    const by = await as(here, "bob", BOB_PASSWORD);
    await change(bob.id, { roles: ["monitor"], oidcSubject: "bob@example.com" });
    expect(here.logins.sessions.list(by, false)).toHaveLength(1);
    expect(here.changes.at(-1)).toBe("bob: roles: monitor; linked to the OpenID provider");
  });

  it("links an OpenID subject to at most one user", async () => {
    const bob = await create({ oidcSubject: "subject-1" });
    expect((await failure(create({ name: "eve", oidcSubject: "subject-1" }))).code).toBe("ALREADY_EXISTS");
    expect((await change(bob.id, { oidcSubject: null })).oidcSubject).toBeNull();
    expect((await create({ name: "eve", oidcSubject: "subject-1" })).oidcSubject).toBe("subject-1");
  });

  it("ends a user's sessions when their OpenID link is changed or removed", async () => {
    const bob = await create();
    const sessionsAfter: number[] = [];
    for (const oidcSubject of ["subject-1", "subject-2", null]) {
      const by = await as(here, "bob", BOB_PASSWORD);
      await change(bob.id, { oidcSubject });
      sessionsAfter.push(here.logins.sessions.list(by, false).length);
    }
    expect(sessionsAfter).toEqual([1, 0, 0]);
  });

  it("removes a user permanently, along with their sessions", async () => {
    const bob = await create();
    const by = await as(here, "bob", BOB_PASSWORD);
    await here.users.remove(bob.id, { password: TEST_PASSWORD }, ada);
    expect(() => here.users.get(bob.id, ada)).toThrow("User not found");
    expect(here.logins.authenticator.stillValid(by.principal)).toBe(false);
    expect((await failure(as(here, "bob", BOB_PASSWORD))).code).toBe("UNAUTHENTICATED");
    expect((await create()).id).not.toBe(bob.id);
  });

  it("publishes nothing for an update that changes nothing", async () => {
    const bob = await create();
    const { version } = mesh.trust.view.users.get(bob.id) as StatementOf<"user">;
    await change(bob.id, { roles: ["operator"] });
    expect(mesh.trust.view.users.get(bob.id)?.version).toBe(version);
    expect(here.changes).toHaveLength(1);
  });
});

describe("Users, after a partition", () => {
  it("converge on the common roles, with removal taking precedence", async () => {
    const bob = await create();
    const there = await side(mesh.another());
    await change(bob.id, { roles: ["monitor"] }, here);
    await change(bob.id, { roles: ["operator", "monitor"] }, there);
    await change(bob.id, { disabled: true }, there);
    await meet(here, there);
    for (const { users } of [here, there]) {
      expect(users.get(bob.id, ada)).toMatchObject({ roles: ["monitor"], disabled: true });
    }
    await here.users.remove(bob.id, { password: TEST_PASSWORD }, ada);
    await change(bob.id, { disabled: false }, there);
    await change(bob.id, { disabled: true }, there);
    await meet(here, there);
    for (const { users } of [here, there]) expect(users.list(ada).map(({ name }) => name)).toEqual(["ada"]);
  });

  it("converge after random changes in random order", async () => {
    const seed = 20_261_121;
    const random = seededRandom(seed);
    const bob = await create();
    const there = await side(mesh.another());
    const steps = shuffle(random, [
      ...[["admin"], ["monitor"], ["operator", "monitor"], []].map((roles) => ({ roles })),
      { disabled: true },
      { disabled: false },
      { oidcSubject: "x" },
      { oidcSubject: null },
    ]);
    for (const fields of steps) {
      await change(bob.id, fields, random.next() < 0.5 ? here : there);
      if (random.next() < 0.3) await meet(here, there);
    }
    await meet(here, there);
    expect(there.users.list(ada), `seed ${seed}`).toEqual(here.users.list(ada));
    expect(keepers(there), `seed ${seed}`).toEqual(keepers(here));
  });

  it.each([{ roles: [] }, { disabled: true }])(
    "keep an admin when two admins apply this change to each other: %j",
    async (taken) => {
      const bob = await create({ roles: ["admin"] });
      const there = await side(mesh.another());
      const asBob = await as(there, "bob", BOB_PASSWORD);
      await change(bob.id, taken, here);
      await change(ada.principal.userId ?? "", { ...taken, password: BOB_PASSWORD }, there, asBob);
      await meet(here, there);
      expect(keepers(there)).toEqual(keepers(here));
      const admins = here.users.list(ada).filter(({ canUnseal }) => canUnseal);
      expect(there.users.list(ada).filter(({ canUnseal }) => canUnseal)).toEqual(admins);
      expect(admins).toHaveLength(1);
      const name = admins[0]?.name ?? "";

      const password = name === "bob" ? BOB_PASSWORD : TEST_PASSWORD;
      const last = await as(here, name, password);
      const { trust } = here.logins;
      const authority = await here.logins.keyring.unlockAuthority(last.principal.userId ?? "", password);
      await trust.publish(await overdueStatements(trust, trust.view, authority));
      await create({ name: "eve", roles: ["admin"], password }, here, last);
      // This is now recorded, so it holds even though there is another admin.
      expect(
        here.users
          .list(last)
          .filter(({ canUnseal }) => canUnseal)
          .map((user) => user.name),
      ).toEqual([name, "eve"]);
    },
  );

  it("can share a name, in which case the older user logs in", async () => {
    const there = await side(mesh.another());
    const first = await create();
    await mesh.clock.advance(1_000);
    const second = await create({ newPassword: "the other bob's password" }, there);
    await meet(here, there);
    expect((await as(here, "bob", BOB_PASSWORD)).principal.userId).toBe(first.id);
    await change(first.id, { disabled: true });
    await here.users.remove(second.id, { password: TEST_PASSWORD }, ada);
    expect(here.users.list(ada).map(({ name }) => name)).toEqual(["ada", "bob"]);
  });
});

describe("Roles", () => {
  const rules = [{ verbs: ["update" as const], resources: ["gpio" as const], namespaces: ["garden"] }];

  it("can be created, replaced and removed, unless they are built in", async () => {
    await here.users.putRole("gardener", { description: "Waters", rules, password: TEST_PASSWORD }, ada);
    await here.users.putRole("gardener", { rules: [], password: TEST_PASSWORD }, ada);
    expect(here.users.roles().map(({ name, builtIn }) => [name, builtIn])).toEqual([
      ["admin", true],
      ["operator", true],
      ["monitor", true],
      ["automation", true],
      ["gardener", false],
    ]);
    expect(here.users.roles().at(-1)).toMatchObject({ description: "Waters", rules: [] });
    await here.users.removeRole("gardener", { password: TEST_PASSWORD }, ada);
    expect(here.users.roles()).toHaveLength(4);
    const gone = await failure(here.users.removeRole("gardener", { password: TEST_PASSWORD }, ada));
    expect(gone.code).toBe("NOT_FOUND");
    const builtIn = await failure(here.users.putRole("admin", { rules: [], password: TEST_PASSWORD }, ada));
    expect(builtIn.code).toBe("FAILED_PRECONDITION");
  });

  it("accept a new feature's resource, but reject an unknown one", async () => {
    const put = (resource: string) =>
      here.users.putRole(
        "cooler",
        { rules: [{ verbs: ["get"], resources: [resource] }], password: TEST_PASSWORD },
        ada,
      );
    await put("fans");
    const error = await failure(put("fnas"));
    expect(error.code).toBe("INVALID_ARGUMENT");
    expect(error.details.fields).toEqual([
      { field: "rules[0].resources[0]", message: expect.stringContaining("fans") },
    ]);
    expect(here.users.roles().at(-1)).toMatchObject({
      rules: [{ verbs: ["get"], resources: ["fans"] }],
    });
  });

  it("cannot be removed while a user has them", async () => {
    await here.users.putRole("gardener", { rules, password: TEST_PASSWORD }, ada);
    const bob = await create({ roles: ["gardener"] });
    const error = await failure(here.users.removeRole("gardener", { password: TEST_PASSWORD }, ada));
    expect(error.code).toBe("FAILED_PRECONDITION");
    expect(error.message).toContain("bob");
    expect((await as(here, "bob", BOB_PASSWORD)).principal.rules).toEqual(rules);
    await change(bob.id, { roles: [] });
    await here.users.removeRole("gardener", { password: TEST_PASSWORD }, ada);
  });
});
