import type { Removal } from "@pi-controller/access/contract";
import type { OwnedObject, SignedRecord } from "@pi-controller/feature";
import { TestSignatures } from "@pi-controller/feature/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { Removals, type RemovalsComponents } from "./removals.ts";

const BOB: Removal = { kind: "user", id: "bob" };
const TOKEN: Removal = { kind: "api-token", id: "deploy" };
const STOLEN: Removal = { kind: "node", id: "shed" };
const RETIRED: Removal = { ...STOLEN, retired: true };

/** Only its claims are read, so it needs no key. */
function signatureOf(sub: string, node: string, cred = "session"): string {
  const claims = { iss: "home", sub, iat: 0, node, via: "", cred, digest: "" };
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
    name: "deploy",
    user: "bob",
    node: "shed",
    expiresAt: new Date(2).toISOString(),
    revoked: false,
  };
  const view = {
    users: new Map(["ada", "bob"].map((name) => [name, { name }])),
    apiTokens: new Map([["deploy", token]]),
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
  return { ada, add, broken, owned, planned, removals, taken, token, users, warn };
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
    ["retired node", RETIRED, ["rule stays", "view stays", "job stops"]],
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
    const { ada, add, owned, removals, taken } = start();
    add("rule");
    owned.push({ kind: "url", description: "URL", rights: [], takeOver: async () => void taken.push("URL") });
    await removals.takeOver({ ...BOB, planId: (await removals.plan(BOB, ada)).id }, ada);
    expect(taken).toEqual(["rule", "URL"]);
  });

  it("does not sign a lapsed or unverified record", async () => {
    const { ada, add, removals, taken } = start();
    add("lapsed", { problem: "credential-revoked" });
    add("forged", { wasVerified: false });
    await removals.takeOver(BOB, ada);
    expect(taken).toEqual([]);
  });

  it.each([BOB, RETIRED])(
    "signs nothing if a record was added after the plan for a $kind",
    async (removal) => {
      const { ada, add, removals, taken } = start();
      add("rule");
      const planId = (await removals.plan(removal, ada)).id;
      add("back door");
      await expect(removals.takeOver({ ...removal, planId }, ada)).rejects.toThrow(
        "has changed since you saw the plan",
      );
      expect(taken).toEqual([]);
    },
  );

  it("continues after a record that fails", async () => {
    const { ada, add, removals, taken } = start();
    add("rule", { renew: down });
    add("view");
    await expect(removals.takeOver(BOB, ada)).rejects.toThrow();
    expect(taken).toEqual(["view"]);
  });

  it("says how to go ahead after a record has failed", async () => {
    const { ada, add, removals } = start();
    add("rule", { renew: down });
    await expect(removals.takeOver(BOB, ada)).rejects.toThrow(
      /rule \(attic is down\).*go ahead without taking over/,
    );
  });

  it("fails for a user if a feature cannot list its records", async () => {
    const { ada, broken, removals } = start();
    broken.list = down;
    await expect(removals.takeOver(BOB, ada)).rejects.toThrow("attic is down");
  });

  it("lets a node be retired even if it fails", async () => {
    const { ada, add, broken, removals, warn } = start();
    add("rule", { renew: down });
    broken.list = down;
    await removals.takeOver(RETIRED, ada);
    expect(warn).toHaveBeenCalledOnce();
  });

  it("signs nothing on the node that is being retired", async () => {
    const { ada, add, removals, taken } = start();
    add("view", { signature: signatureOf("bob", "kitchen") });
    await removals.takeOver({ ...RETIRED, id: "kitchen" }, ada);
    expect(taken).toEqual([]);
  });

  it.each([BOB, TOKEN])("is refused to a login that ends with the $kind", async (removal) => {
    const signature = signatureOf("bob", "kitchen", "deploy");
    const { ada, add, removals, taken } = start(signature);
    add("rule", { signature });
    await expect(removals.takeOver(removal, ada)).rejects.toThrow(/cannot take over from (your|it)self/);
    expect(taken).toEqual([]);
  });

  it("tells a login that cannot sign how to go ahead", async () => {
    const { ada, add, removals } = start();
    add("rule");
    const signIntent = () => Promise.reject(new MeshError("PERMISSION_DENIED", "It is a JWT"));
    await expect(removals.takeOver(BOB, { ...ada, signIntent })).rejects.toThrow(
      "go ahead without taking over",
    );
  });
});
