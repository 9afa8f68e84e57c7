import { readClaims } from "@pi-controller/access";
import { type Removal, removalOfTokens, type Takeover } from "@pi-controller/access/contract";
import type { OwnedObject, SignedRecord } from "@pi-controller/feature";
import { TestSignatures } from "@pi-controller/feature/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { Removals, type RemovalsComponents } from "./removals.ts";

const BOB: Removal = { kind: "user", id: "bob" };
const TOKEN: Removal = { kind: "api-token", id: "deploy" };
const RETIRED: Removal = { kind: "node", id: "shed" };
const RESET: Removal = { kind: "user-change", id: "bob", ends: ["api-token"] };
const STOLEN: Removal = { ...RETIRED, stolen: true };
const DEMOTED: Removal = { kind: "user-change", id: "bob", ends: ["roles"], roles: ["reader"] };
const NOTES = { verbs: ["update"], resources: ["notes"] };
const LAMPS = { verbs: ["update"], resources: ["lamps"] };
const USER = ["user"] as const;

/** Only its claims are read, so it needs no key. */
function signatureOf(sub: string, node: string, cred = "session"): string {
  const via = cred === "session" ? cred : "api-token";
  const claims = { iss: "home", sub, iat: 0, node, via, cred, digest: "" };
  return `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.c2ln`;
}

const down = () => Promise.reject(new MeshError("UNAVAILABLE", "attic is down"));

/** Ada is logged in on the kitchen. Bob's token `deploy` was made on the shed. */
function start(adasSignature = signatureOf("ada", "kitchen")) {
  const users = new TestSignatures();
  const records: SignedRecord[] = [];
  const owned: OwnedObject[] = [];
  const taken: string[] = [];
  const broken = { list: async (): Promise<SignedRecord[]> => [] };
  const warn = vi.fn();
  const token = {
    id: "deploy",
    name: "deploy",
    user: "bob",
    node: "shed",
    expiresAt: new Date(2).toISOString(),
    revoked: false,
  };
  const bob = { id: "bob", name: "bob", roles: ["writer"], disabled: false };
  const view = {
    users: new Map([
      ["ada", { id: "ada", name: "ada", roles: ["owner"], disabled: false }],
      ["bob", bob],
    ]),
    roles: new Map(
      Object.entries({
        owner: [{ verbs: ["*"], resources: ["*"] }],
        writer: [NOTES, LAMPS],
        reader: [LAMPS],
        scribe: [NOTES],
      }).map(([name, rules]) => [name, { rules }]),
    ),
    apiTokens: new Map([["deploy", token]]),
    clientCertificates: new Map(),
    members: new Set(["kitchen", "shed"]),
    revocations: new Set(),
  };
  const removals = new Removals({
    logger: { warn },
    nodes: { self: "kitchen" },
    now: () => 1,
    trust: { view },
    sources: () => [
      { kind: "other", list: () => broken.list() },
      { kind: "note", list: async () => records },
    ],
    ownedBy: async (user: string) => (user === "bob" ? owned : []),
  } as unknown as RemovalsComponents);
  const ada = { ...users.signer("ada"), signIntent: async () => adasSignature };
  const add = (key: string, changes: Partial<SignedRecord> = {}): void =>
    void records.push({
      key,
      description: key,
      digest: key,
      signature: signatureOf("bob", "shed"),
      rights: [{ verb: "update", resource: "notes", name: key }],
      problem: undefined,
      isInEffect: true,
      renew: async () => void taken.push(key),
      ...changes,
    });
  const planned = async (removal: Removal) =>
    (await removals.plan(removal, ada)).items.map(
      ({ description, stops }) => `${description} ${stops ? "stops" : "stays"}`,
    );
  const withPassword = signatureOf(readClaims(adasSignature)?.sub ?? "", "kitchen");
  const takeOver = (removal: Removal & Takeover, call = ada) =>
    removals.takeOver(removal, call, async () => withPassword);
  return {
    ada,
    add,
    bob,
    broken,
    owned,
    planned,
    records,
    removals,
    takeOver,
    taken,
    withPassword,
    token,
    users,
    warn,
  };
}

describe("the plan of a removal", () => {
  it.each([
    ["user", BOB, ["rule stops", "view stays", "window stops", "job stays", "API token deploy of bob stops"]],
    ["token", TOKEN, ["window stops", "job stays"]],
    [
      "stolen node",
      STOLEN,
      ["rule stays", "view stays", "window stops", "job stops", "API token deploy of bob stops"],
    ],
    ["retired node", RETIRED, ["rule stays", "view stays", "job stays"]],
    [
      "reset password",
      { kind: "user-change", id: "bob", ends: ["api-token"] } satisfies Removal,
      ["window stops", "job stays", "API token deploy of bob stops"],
    ],
    ["demotion", DEMOTED, ["rule stops", "view stays", "window stops", "job stays"]],
  ])("says of each record whether it stops with a %s", async (_what, removal, expected) => {
    const { add, planned } = start();
    const signature = signatureOf("bob", "shed", "deploy");
    add("rule", { stopsWith: ["user"] });
    add("view");
    add("window", { signature, stopsWith: ["user", "api-token", "node"] });
    add("job", { signature, stopsWith: ["node"], isBoundToNode: true });
    add("ada's flag", { signature: signatureOf("ada", "kitchen") });
    add("garbage", { signature: "garbage" });
    add("history", { isObsolete: true });
    expect(await planned(removal)).toEqual(expected);
  });

  it.each([DEMOTED, { kind: "role", id: "writer", rules: JSON.stringify([LAMPS]) } satisfies Removal])(
    "lists only what needs a right that is lost with a $kind",
    async (removal) => {
      const { add, planned } = start();
      const lamp = { verb: "update", resource: "lamps" } as const;
      const note = { verb: "update", resource: "notes" } as const;
      add("note", { rights: [note, lamp] });
      add("lamp", { rights: [lamp] });
      add("either", { rights: { anyOf: [note, lamp] } });
      add("job", { rights: [lamp], role: "scribe" });
      expect(await planned(removal)).toEqual(["note stays", "job stays"]);
    },
  );

  it.each([
    ["user", BOB, ["pin stays", "other pin stays"]],
    ["stolen user", { ...BOB, stolen: true }, ["pin stops", "other pin stops"]],
    ["token", TOKEN, ["pin stays"]],
    ["stolen token", { ...TOKEN, stolen: true }, ["pin stops"]],
    ["logout after a theft", { ...removalOfTokens("bob"), stolen: true }, ["pin stops"]],
    ["reset", RESET, []],
    ["reset after a theft", { ...RESET, stolen: true }, ["pin stops"]],
    ["retired node", RETIRED, []],
    ["stolen node", STOLEN, ["pin stops"]],
  ])("says of each owned object whether it stops with a %s", async (_what, removal, expected) => {
    const { owned, planned } = start();
    const pin = { kind: "reservation", rights: [], takeOver: down };
    owned.push({ ...pin, description: "pin", credentialId: "deploy" }, { ...pin, description: "other pin" });
    expect((await planned(removal)).filter((line) => line.includes("pin"))).toEqual(expected);
  });

  it("leaves out the token that a logout keeps, and its records", async () => {
    const { add, planned } = start();
    add("job", { signature: signatureOf("bob", "shed", "deploy") });
    expect(await planned(removalOfTokens("bob", "deploy"))).toEqual([]);
  });

  it("leaves out a record that only the removed node holds", async () => {
    const { add, planned } = start();
    add("alone", { holders: ["shed"] });
    add("shared", { holders: ["shed", "kitchen"] });
    expect(await planned(RETIRED)).toEqual(["shared stays"]);
  });

  it("leaves out a token that has already expired", async () => {
    const { planned, token } = start();
    token.expiresAt = new Date(1).toISOString();
    expect(await planned(BOB)).toEqual([]);
  });

  it("shows nothing to a user without the rights", async () => {
    const { add, planned, users } = start();
    add("rule");
    users.setRights("ada", () => false);
    expect(await planned(BOB)).toEqual([]);
  });

  it("gives a partial plan that names the failure of a feature", async () => {
    const { ada, add, broken, removals } = start();
    add("rule");
    broken.list = down;
    expect(await removals.plan(RETIRED, ada)).toMatchObject({
      items: [{ description: "rule" }],
      unlisted: ["attic is down"],
    });
  });

  it.each(["user", "api-token", "node"] as const)("refuses an unknown %s", async (kind) => {
    const { ada, removals } = start();
    await expect(removals.plan({ kind, id: "nobody" }, ada)).rejects.toMatchObject({ code: "NOT_FOUND" });
  });
});

describe("a takeover", () => {
  it("covers a user's signed records and owned objects", async () => {
    const { ada, add, owned, removals, takeOver, taken } = start();
    add("rule");
    owned.push({ kind: "url", description: "URL", rights: [], takeOver: async () => void taken.push("URL") });
    await takeOver({ ...BOB, planId: (await removals.plan(BOB, ada)).id });
    expect(taken).toEqual(["rule", "URL"]);
  });

  it("does not sign a lapsed or unverified record", async () => {
    const { add, takeOver, taken } = start();
    add("lapsed", { problem: "credential-revoked" });
    add("forged", { wasVerified: false });
    await takeOver(BOB);
    expect(taken).toEqual([]);
  });

  it.each([BOB, RETIRED])(
    "leaves out a record that was added after the plan for a $kind",
    async (removal) => {
      const { ada, add, removals, takeOver, taken } = start();
      add("rule", { stopsWith: USER });
      const planId = (await removals.plan(removal, ada)).id;
      add("back door");
      await takeOver({ ...removal, planId });
      expect(taken).toEqual(["rule"]);
    },
  );

  it("is refused if a record that was added after the plan would stop", async () => {
    const { ada, add, removals, takeOver, taken } = start();
    add("view");
    const planId = (await removals.plan(BOB, ada)).id;
    add("frost guard", { stopsWith: USER });
    await expect(takeOver({ ...BOB, planId })).rejects.toThrow("has changed since you saw the plan");
    expect(taken).toEqual([]);
  });

  it("goes ahead if a record has gone since the plan", async () => {
    const { ada, add, records, removals, takeOver, taken } = start();
    for (const key of ["rule", "job"]) add(key, { stopsWith: USER });
    const planId = (await removals.plan(BOB, ada)).id;
    records.pop();
    await takeOver({ ...BOB, planId });
    expect(taken).toEqual(["rule"]);
  });

  it("lets users remove themselves whose objects go on without them", async () => {
    const { owned, takeOver } = start(signatureOf("bob", "kitchen"));
    owned.push({ kind: "formula", description: "sum", needsUser: "rights", rights: [], takeOver: down });
    await expect(takeOver(BOB)).resolves.toBeUndefined();
  });

  it("does not revive an object of a user who was disabled before", async () => {
    const { bob, owned, takeOver, taken } = start();
    bob.disabled = true;
    owned.push({ kind: "url", description: "URL", rights: [], takeOver: async () => void taken.push("URL") });
    await takeOver(BOB);
    expect(taken).toEqual([]);
  });

  it("gives no job more rights than its signer had", async () => {
    const { add, takeOver, taken } = start();
    add("modest", { role: "reader" });
    add("greedy", { role: "owner" });
    await takeOver(BOB);
    expect(taken).toEqual(["modest"]);
  });

  it("continues after a record that fails", async () => {
    const { add, takeOver, taken } = start();
    add("rule", { renew: down, stopsWith: USER });
    add("view");
    await takeOver(BOB);
    expect(taken).toEqual(["view"]);
  });

  it("does not hold up the removal for a record that fails", async () => {
    const { add, takeOver, warn } = start();
    add("rule", { renew: down, stopsWith: USER });
    await takeOver(BOB);
    expect(warn).toHaveBeenCalledOnce();
  });

  it("does not hold up the removal if a feature cannot list its records", async () => {
    const { broken, takeOver, warn } = start();
    broken.list = down;
    await takeOver(BOB);
    expect(warn).toHaveBeenCalledOnce();
  });

  it("does not hold up the removal for a record that the caller may not sign", async () => {
    const { add, takeOver, taken, users } = start();
    add("rule", { stopsWith: USER });
    users.setRights("ada", () => false);
    await takeOver(BOB);
    expect(taken).toEqual([]);
  });

  it("lets a node be retired even if it fails", async () => {
    const { add, broken, takeOver, warn } = start();
    add("job", { renew: down, stopsWith: ["node"] });
    broken.list = down;
    await takeOver(RETIRED);
    expect(warn).toHaveBeenCalledOnce();
  });

  it("signs nothing on a node that retires itself", async () => {
    const { add, takeOver, taken } = start();
    add("job", { signature: signatureOf("bob", "kitchen"), stopsWith: ["node"] });
    await takeOver({ ...RETIRED, id: "kitchen" });
    expect(taken).toEqual([]);
  });

  it.each([BOB, DEMOTED])("is refused to the user who loses the rights with a $kind", async (removal) => {
    const { add, takeOver, taken } = start(signatureOf("bob", "kitchen"));
    add("rule", { stopsWith: USER });
    await expect(takeOver(removal)).rejects.toThrow("cannot take over from yourself");
    expect(taken).toEqual([]);
  });

  it("signs with the password for a token that revokes itself", async () => {
    const signature = signatureOf("bob", "kitchen", "deploy");
    const { add, takeOver, taken, withPassword } = start(signature);
    add("rule", { signature, renew: async (call) => void taken.push(await call.signIntent("", 1)) });
    await takeOver(TOKEN);
    expect(taken).toEqual([withPassword]);
  });

  it("signs with the password for a login that cannot sign", async () => {
    const { ada, add, takeOver, taken, withPassword } = start();
    add("rule", { renew: async (call) => void taken.push(await call.signIntent("", 1)) });
    const signIntent = () => Promise.reject(new MeshError("PERMISSION_DENIED", "It is a JWT"));
    await takeOver(BOB, { ...ada, signIntent });
    expect(taken).toEqual([withPassword]);
  });
});
