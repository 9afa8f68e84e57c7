import type { CallContext, Procedures } from "@pi-controller/procedures";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { DAY_MS, type RoleChange, type Rule, type UserChange } from "@pi-controller/schema";
import { newTokenId, overdueStatements } from "@pi-controller/trust";
import { endGrants } from "@pi-controller/trust/ended-grants";
import { TEST_PASSWORD, TEST_START_MS, type TestMesh, testMesh } from "@pi-controller/trust/testing";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { Acting } from "../caller.ts";
import { loginHolds } from "../sessions/session.ts";
import { origin } from "../testing/logins.ts";
import { userConflicts } from "./conflicts.ts";
import { type ConflictNotes, lostSecretsWatch, mayHaveConflicts } from "./user-rules.ts";
import { as, meet, type Side, startSide } from "./users.fixture.ts";

const password = TEST_PASSWORD;
const OLD_PASSWORD = "the password that leaked";
const rule = (verbs: Rule["verbs"], ...names: string[]): Rule => ({ verbs, resources: ["fans"], names });

let mesh: TestMesh;
let here: Side;
/** Its clock is a year ahead. */
let there: Side;
let ada: Acting;
let bob: string;
let notes: ConflictNotes;
let watches: ReturnType<typeof lostSecretsWatch>[];

beforeEach(async () => {
  mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  here = await startSide(mesh, mesh.trust);
  ada = await as(here, "ada", password);
  await saveRole(here, { rules: [rule(["get", "update"], "attic", "cellar")] });
  const user = {
    name: "bob",
    roles: ["operator", "monitor"],
    oidcSubject: "bob-1",
    newPassword: OLD_PASSWORD,
  };
  bob = (await here.users.create({ ...user, password }, ada)).id;
  there = await startSide(mesh, mesh.another(new VirtualClock(TEST_START_MS + 365 * DAY_MS)));
  const stored = new Map<string, Parameters<ConflictNotes["put"]>[1]>();
  notes = {
    get: (id) => stored.get(id),
    all: () => [...stored.values()],
    put: async (id, note) => void stored.set(id, note),
    delete: async (id) => void stored.delete(id),
  };
  watches = [here, there].map(({ logins }) => lostSecretsWatch(logins.trust));
});

const change = (side: Side, fields: Partial<UserChange>) =>
  side.users.change(bob, { ...fields, password }, ada);
const saveRole = (side: Side, fields: Omit<RoleChange, "password">) =>
  side.users.putRole("airing", { ...fields, password }, ada);
const bobNow = () => here.users.get(bob, ada);
const roleNow = () => here.logins.trust.view.roles.get("airing");
const callBy = (refusal?: string) => ({ requester: { refusal: () => refusal } }) as unknown as CallContext;
const secretOf = (side: Side) => `chosen ${side === here ? "here" : "there"} in a split`;

/** Also works for a disabled user. */
async function isPassword(text: string): Promise<boolean> {
  const credential = here.logins.trust.view.credentials.get(bob);
  if (credential === undefined) return false;
  const { verifier } = await mesh.hasher.derive(
    text,
    Buffer.from(credential.salt, "base64url"),
    credential.argon2,
  );
  return Buffer.from(verifier).toString("base64url") === credential.verifier;
}

function conflicts({ logins: { trust }, users } = here) {
  const call = (_: unknown, { id, name, ...input }: RoleChange & { id?: string; name: string }) =>
    id === undefined ? users.putRole(name, input, ada) : users.change(id, input, ada);
  const calls = { call } as unknown as Pick<Procedures, "call">;
  return mayHaveConflicts(trust.view, notes) ? userConflicts({ trust, notes, calls }) : [];
}
const listed = (side = here) => conflicts(side).map(({ lost }) => lost.description);

async function heal(): Promise<void> {
  for (const watch of watches) await watch(notes);
  await meet(here, there);
  for (const watch of watches) await watch(notes);
  expect(there.logins.trust.hash).toBe(here.logins.trust.hash);
}

/** Does what an admin's login does. */
async function signOverdue(): Promise<void> {
  const { trust } = here.logins;
  await trust.publish(await overdueStatements(trust, trust.view, mesh.authority));
}

/** Signs each merged user and role as it is, like an edit that changes nothing. */
async function signMerges(): Promise<void> {
  const { trust } = here.logins;
  const { contested = [], roles, users } = trust.view;
  for (const { sources, statement } of contested) {
    if (sources.length === 1) continue;
    const merged = statement.kind === "user" ? users.get(statement.id) : roles.get(statement.name);
    const { version: _, issuedAt: __, ...draft } = merged ?? statement;
    await trust.publish([trust.sign(draft, [mesh.authority])]);
  }
}

async function enableSecondFactor({ logins: { keyring, trust } }: Side): Promise<void> {
  const key = await keyring.unlockUser({ id: bob }, OLD_PASSWORD);
  const enabledAt = new Date(trust.now()).toISOString();
  const factor = { id: newTokenId(), enabledAt, sealedSecret: "AAAA", recoveryCodes: [] };
  await trust.publish([trust.sign({ kind: "second-factor", user: bob, factor, sessionsSince: 1 }, [key])]);
}

interface Edit {
  readonly title: string;
  /** Edits with different parts must both count. */
  readonly part: string;
  /** How its conflict begins. A withdrawal without one must always hold. */
  readonly label?: string;
  readonly make: (side: Side) => Promise<unknown>;
  readonly holds: (side: Side) => boolean | Promise<boolean>;
}

const USER_EDITS: readonly Edit[] = [
  {
    title: "a reset",
    part: "password",
    label: "Password",
    make: (side) => change(side, { newPassword: secretOf(side) }),
    holds: (side) => isPassword(secretOf(side)),
  },
  {
    title: "the user's own password change",
    part: "password",
    label: "Password",
    make: async (side) =>
      side.logins.sessions.changePassword(
        { password: OLD_PASSWORD, newPassword: secretOf(side) },
        await as(side, "bob", OLD_PASSWORD),
      ),
    holds: (side) => isPassword(secretOf(side)),
  },
  {
    title: "a removed role",
    part: "roles",
    make: (side) => change(side, { roles: [side === here ? "monitor" : "operator"] }),
    holds: (side) => !bobNow().roles.includes(side === here ? "operator" : "monitor"),
  },
  {
    title: "an added role",
    part: "roles",
    label: "Roles",
    make: (side) => change(side, { roles: ["operator", "monitor", "airing"] }),
    holds: () => bobNow().roles.includes("airing"),
  },
  {
    title: "disabling",
    part: "disabled",
    make: (side) => change(side, { disabled: true }),
    holds: () => bobNow().disabled,
  },
  {
    title: "unlinking",
    part: "subject",
    make: (side) => change(side, { oidcSubject: null }),
    holds: () => bobNow().oidcSubject === null,
  },
  {
    title: "a display name",
    part: "profile",
    label: "Display name",
    async make(side) {
      for (const displayName of ["Bobby", "Robert", secretOf(side)]) await change(side, { displayName });
    },
    holds: (side) => bobNow().displayName === secretOf(side),
  },
];

const allows = (verb: "get" | "update", name: string) =>
  roleNow()?.rules.some(({ names, verbs }) => verbs.includes(verb) && names?.includes(name)) === true;

const ROLE_EDITS: readonly Edit[] = [
  {
    title: "removed rights",
    part: "rules",
    make: (side) =>
      saveRole(side, {
        rules: [side === here ? rule(["get"], "attic", "cellar") : rule(["get", "update"], "attic")],
      }),
    holds: (side) => !(side === here ? allows("update", "attic") : allows("get", "cellar")),
  },
  {
    title: "added rights",
    part: "rules",
    label: "Rights",
    async make(side) {
      for (const name of ["hall", "porch", "shed"])
        await saveRole(side, { rules: [rule(["get", "update"], "attic", "cellar", name)] });
    },
    holds: () => allows("get", "shed"),
  },
  {
    title: "a description",
    part: "description",
    label: "Description",
    make: (side) =>
      saveRole(side, { rules: [rule(["get", "update"], "attic", "cellar")], description: secretOf(side) }),
    holds: (side) => roleNow()?.description === secretOf(side),
  },
  {
    title: "a deletion",
    part: "all",
    make: (side) => side.users.removeRole("airing", { password }, ada),
    holds: () => roleNow() === undefined,
  },
];

describe.each([
  { subject: "user", edits: USER_EDITS },
  { subject: "role", edits: ROLE_EDITS },
])("A split that changes a $subject", ({ edits }) => {
  const cases = edits.flatMap((one) => edits.map((other) => ({ one, other })));

  it.each(edits)(
    "brings $title to a node that was off or has an old card, without a conflict",
    async (edit) => {
      await edit.make(there);
      await heal();
      expect([await edit.holds(there), listed()]).toEqual([true, []]);
    },
  );

  it.each(cases)("loses neither $one.title nor $other.title silently", async ({ one, other }) => {
    await one.make(here);
    await other.make(there);
    await heal();
    const parts = [one.part, other.part];
    const compete = one.part === other.part || parts.includes("all");
    for (const next of [signMerges, heal]) {
      expect(listed(there)).toEqual(listed(here));
      if (!compete) expect(listed()).toEqual([]);
      for (const [{ holds, label, title }, side] of [
        [one, here],
        [other, there],
      ] as const) {
        const isListed = label !== undefined && listed().some((text) => text.startsWith(label));
        expect((await holds(side)) || isListed, title).toBe(true);
      }
      expect(await isPassword(OLD_PASSWORD)).toBe(!parts.includes("password"));
      await next();
    }
  });
});

describe("After a split", () => {
  it("a login with the old password ends, although its side has the higher version", async () => {
    await change(here, { newPassword: secretOf(here) });
    await change(there, { oidcSubject: null });
    await as(there, "bob", OLD_PASSWORD);
    await heal();
    expect(there.logins.store.list()).toEqual([]);
    await expect(as(there, "bob", secretOf(here))).resolves.toBeDefined();
  });

  it("a login with the new password lasts", async () => {
    await change(here, { newPassword: secretOf(here) });
    await as(here, "bob", secretOf(here));
    await change(there, { roles: [] });
    await heal();
    expect(here.logins.store.list().map(({ userId }) => userId)).toContain(bob);
  });

  it("a user stays disabled, although the other side has disabled and enabled them", async () => {
    await change(here, { disabled: true });
    for (const disabled of [true, false]) await change(there, { disabled });
    await heal();
    expect([bobNow().disabled, listed()]).toEqual([true, ["Enabling of the user bob"]]);
  });

  it("a login from the side that missed a disabling stays ended when the user is enabled", async () => {
    await change(here, { disabled: true });
    await change(there, { oidcSubject: null });
    await as(there, "bob", OLD_PASSWORD);
    const logins = there.logins.store.list();
    await heal();
    await change(here, { disabled: false });
    expect(logins.map((login) => loginHolds(login, here.logins.trust.view))).toEqual([false]);
  });

  it("a lost password change is listed although the first attempt to note it fails", async () => {
    await change(here, { newPassword: secretOf(here) });
    const passwords = { password: OLD_PASSWORD, newPassword: secretOf(there) };
    await there.logins.sessions.changePassword(passwords, await as(there, "bob", OLD_PASSWORD));
    vi.spyOn(notes, "put").mockRejectedValueOnce(new Error("The disk is full"));
    await expect(heal()).rejects.toThrow("The disk is full");
    await heal();
    expect(listed()).toEqual(["Password change of the user bob"]);
  });

  it("the losing one of two changes to a second factor is listed", async () => {
    for (const [index, { logins }] of [here, there].entries()) {
      const key = await logins.keyring.unlockUser({ id: bob }, OLD_PASSWORD);
      const draft = { kind: "second-factor", user: bob, factor: null, sessionsSince: 1 } as const;
      await logins.trust.publish([logins.trust.sign({ ...draft, version: index + 1 }, [key])]);
    }
    await heal();
    expect(listed()).toEqual(["Second factor of the user bob"]);
  });

  it("a second factor that a reset has removed unseen is listed", async () => {
    await change(here, { newPassword: secretOf(here) });
    await enableSecondFactor(there);
    await change(there, { oidcSubject: null });
    await heal();
    expect(listed()).toEqual(["Second factor of the user bob"]);
  });

  it("a second factor that the first of two resets has seen is not listed", async () => {
    await enableSecondFactor(there);
    await heal();
    for (const side of [here, there]) await change(here, { newPassword: secretOf(side) });
    await heal();
    expect(listed()).toEqual([]);
  });

  it("two removals of different roles are no conflict", async () => {
    await change(here, { roles: ["monitor"] });
    await change(there, { roles: ["operator"] });
    await heal();
    expect([bobNow().roles, listed()]).toEqual([[], []]);
  });

  it("an added role is listed although the other side has added and removed it too", async () => {
    for (const side of [here, there]) await change(side, { roles: ["monitor", "airing"] });
    await change(here, { roles: ["monitor"] });
    await heal();
    expect([bobNow().roles, listed()]).toEqual([["monitor"], ["Roles of the user bob"]]);
  });

  it("a role that was created twice allows only what both allow, and the other is listed", async () => {
    await here.users.putRole("twin", { rules: [rule(["get"], "attic")], password }, ada);
    await there.users.putRole("twin", { rules: [rule(["get"], "attic", "shed")], password }, ada);
    await heal();
    expect(here.logins.trust.view.roles.get("twin")?.rules).toEqual([rule(["get"], "attic")]);
    expect(listed()).toEqual(["Rights of the role twin"]);
  });

  it.each(USER_EDITS)("a user stays removed in spite of $title", async ({ make }) => {
    await here.users.remove(bob, { password }, ada);
    await make(there);
    await heal();
    expect([there.logins.trust.view.users.has(bob), listed(there)]).toEqual([false, listed(here)]);
  });

  it("an invited user who was made an admin gets no share of the authority", async () => {
    await here.invitations.reinvite(bob, { password }, ada);
    await change(there, { roles: ["admin"] });
    await heal();
    await signOverdue();
    expect(bobNow().canUnseal).toBe(false);
  });

  it("an accepted invitation survives a new display name", async () => {
    const { token } = await here.invitations.reinvite(bob, { password }, ada);
    await here.invitations.accept({ token, newPassword: secretOf(here) }, origin());
    await change(there, { displayName: "Bobby" });
    await heal();
    expect([await isPassword(secretOf(here)), listed()]).toEqual([true, []]);
  });

  it("an edit of a removed user is listed", async () => {
    await here.users.remove(bob, { password }, ada);
    await change(there, { displayName: "Bobby" });
    await heal();
    expect(conflicts()).toMatchObject([{ current: { content: null }, restore: undefined }]);
  });

  it("the second of two users with one name is listed with a remedy", async () => {
    const eve = { name: "eve", roles: [], newPassword: OLD_PASSWORD, password };
    await here.users.create(eve, ada);
    const { id } = await there.users.create(eve, ada);
    await heal();
    expect(conflicts().map(({ remedy }) => remedy)).toEqual([expect.stringContaining(`users delete ${id}`)]);
  });
});

describe("A lost edit", () => {
  beforeEach(async () => {
    await change(here, { roles: ["monitor"] });
    await change(there, { roles: ["operator", "monitor", "airing"] });
    await saveRole(here, { rules: [] });
    await saveRole(there, { rules: [rule(["get"], "shed")] });
    await heal();
  });

  it("takes effect when it is restored, without the role that the other side has removed", async () => {
    await signMerges();
    for (const { restore } of conflicts()) await restore?.(callBy(), password);
    await heal();
    expect([bobNow().roles, allows("get", "shed"), listed(there)]).toEqual([["monitor", "airing"], true, []]);
  });

  it("grants nothing when it is discarded", async () => {
    for (const { discard } of conflicts()) await discard(callBy());
    await signMerges();
    expect([bobNow().roles, roleNow()?.rules, listed()]).toEqual([["monitor"], [], []]);
  });

  it("cannot be discarded without the right to make it", async () => {
    await expect(conflicts()[0]?.discard(callBy("no right"))).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
  });
});

describe("Restoring a role's lost rights does not return the name of an object", () => {
  const end = (name: string) =>
    endGrants({ trust: here.logins.trust, nodeKey: mesh.node.key }, ["fans"], name);
  const deleteAttic = () => end("attic");
  const deleteShed = () => end("shed");

  it.each([
    ["during the split", "attic", [deleteAttic, heal]],
    ["after the split", "shed", [heal, deleteShed]],
    ["before the merge was signed", "shed", [heal, deleteShed, signMerges]],
    ["after the merge was signed", "shed", [heal, signMerges, deleteShed]],
  ])("that was deleted %s", async (_when, name, steps) => {
    await saveRole(here, { rules: [rule(["get"], "attic")] });
    await saveRole(there, { rules: [rule(["get"], "attic", "shed", "porch")] });
    for (const step of steps) await step();
    await conflicts()[0]?.restore?.(callBy(), password);
    expect([allows("get", name), allows("get", "porch")]).toEqual([false, true]);
  });
});

it("A change of a user keeps a reset that arrives during its password check", async () => {
  await change(there, { newPassword: secretOf(there) });
  const { keyring } = here.logins;
  const unlock = keyring.unlockAuthority.bind(keyring);
  vi.spyOn(keyring, "unlockAuthority").mockImplementationOnce((...args) =>
    meet(here, there).then(() => unlock(...args)),
  );
  await change(here, { displayName: "Bobby" });
  expect(await isPassword(secretOf(there))).toBe(true);
});

it("a user's revision allows one save", async () => {
  const ifMatch = [here.users.revisionOf(bob)];
  const save = (displayName: string) =>
    here.users.change(bob, { displayName, password }, { ...ada, ifMatch });
  await save("Bob");
  await expect(save("Robert")).rejects.toThrow("The user bob has changed since you read it");
});
