import type { SignedRecord } from "@pi-controller/feature";
import { TestSignatures } from "@pi-controller/feature/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { signatureViewSchema } from "./contract/index.ts";
import { signaturesFeature } from "./feature.ts";
import { SignatureList, type SignatureListComponents } from "./signature-list.ts";

const ALL = { lapsed: false };

/** Only its claims are read, so it needs no key. */
function signatureOf(sub: string, iat = 86_400): string {
  const claims = { iss: "home", sub, iat, node: "n1", via: "session", cred: "s1", digest: "" };
  return `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.c2ln`;
}

function note(key: string, changes: Partial<SignedRecord> = {}): SignedRecord {
  return {
    key,
    description: `Note ${key}`,
    digest: `digest of ${key}`,
    signature: signatureOf("u-ada"),
    rights: [{ verb: "update", resource: "notes", name: key }],
    problem: undefined,
    isInEffect: true,
    keep: async () => {},
    remove: async () => {},
    ...changes,
  };
}

function createList(records: SignedRecord[]) {
  const users = new TestSignatures();
  const names = new Map(["ada", "bob"].map((name) => [`u-${name}`, { name }]));
  const list = new SignatureList({
    nodes: { nameOf: () => "kitchen" },
    signatures: { wasAccepted: async (digest: string) => digest !== "forged" },
    trust: { view: { users: names, apiTokens: new Map(), deletedUserNames: new Map([["u-sam", "sam"]]) } },
    sources: () => [{ kind: "note", list: async () => records }],
  } as unknown as SignatureListComponents);
  const ada = users.signer("ada");
  const ids = async () => (await list.views(ALL, ada)).map(({ id }) => id);
  return { ada, ids, list, users };
}

describe("the list of signed records", () => {
  it("says who signed a record, where, when, and why it is up for review", async () => {
    const { ada, list } = createList([note("a", { problem: "node-removed" })]);
    expect(await list.views(ALL, ada)).toMatchObject([
      {
        description: "Note a",
        signedBy: "ada",
        signedOn: "kitchen",
        signedAt: "1970-01-02T00:00:00.000Z",
        problem: { code: "node-removed" },
        verified: true,
      },
    ]);
  });

  it("marks a record that this node never accepted as unverified", async () => {
    const { ada, list } = createList([note("a", { problem: "invalid", digest: "forged" })]);
    expect(await list.views(ALL, ada)).toMatchObject([{ verified: false }]);
  });

  it("marks an accepted signature as unverified if renewing it would sign something unverified", async () => {
    const { ada, list } = createList([note("a", { problem: "invalid", wasVerified: false })]);
    expect(await list.views(ALL, ada)).toMatchObject([{ verified: false }]);
  });

  it.each([
    ["that is garbage", "garbage"],
    ["from the far future", signatureOf("u-ada", 9e15)],
    ["from the far past", signatureOf("u-ada", -9e15)],
  ])("lists a record with a signature %s", async (_what, signature) => {
    const { ada, list } = createList([note("a", { signature, problem: "invalid" })]);
    const [view] = await list.views(ALL, ada);
    expect(signatureViewSchema.parse(view).description).toBe("Note a");
  });

  it.each([
    [{ lapsed: true }, "Note a"],
    [{ lapsed: false, user: "bob" }, "Note b"],
  ])("applies the filter %o", async (filter, description) => {
    const { ada, list } = createList([
      note("a", { problem: "right-lost" }),
      note("b", { signature: signatureOf("u-bob") }),
    ]);
    expect(await list.views(filter, ada)).toMatchObject([{ description }]);
  });

  it("finds the records of a removed user by name", async () => {
    const { ada, list } = createList([note("a"), note("b", { signature: signatureOf("u-sam") })]);
    expect(await list.views({ ...ALL, user: "sam" }, ada)).toMatchObject([{ signedBy: "sam" }]);
  });

  it("refuses a name that no user ever had", async () => {
    const { ada, list } = createList([note("a")]);
    await expect(list.views({ ...ALL, user: "pam" }, ada)).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("hides a record from a user who may not sign it, even if they know its id", async () => {
    const { ada, ids, list, users } = createList([note("a")]);
    const [id = ""] = await ids();
    users.setRights("ada", () => false);
    expect(await ids()).toEqual([]);
    expect((await list.renew([id], ada)).renewed).toEqual([]);
    await expect(list.remove(id, ada)).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("plans a user's removal with their records alone", async () => {
    const { ada, list } = createList([note("a"), note("b", { signature: signatureOf("u-bob") })]);
    const { items } = await list.plan({ kind: "user", id: "u-bob" }, ada);
    expect(items).toMatchObject([{ description: "Note b", stops: false }]);
  });

  it("renews the other records if one fails", async () => {
    const refuse = () => Promise.reject(new MeshError("PERMISSION_DENIED", "Not allowed"));
    const { ada, ids, list } = createList([note("a", { keep: refuse }), note("b")]);
    const [a = "", b = ""] = await ids();
    expect(await list.renew([a, b, b], ada)).toEqual({
      renewed: [b],
      failed: [{ id: a, reason: "Not allowed" }],
    });
  });

  it("does not renew a record whose content was swapped after it was listed", async () => {
    const records = [note("a")];
    const { ada, ids, list } = createList(records);
    const listed = await ids();
    records[0] = note("a", { digest: "forged" });
    expect(await list.renew(listed, ada)).toMatchObject({ renewed: [], failed: [{ id: listed[0] }] });
  });

  it("removes a record as the caller", async () => {
    const remove = vi.fn(async () => {});
    const { ada, ids, list } = createList([note("a", { remove })]);
    const [id = ""] = await ids();
    await list.remove(id, ada);
    expect(remove.mock.calls).toEqual([[ada]]);
  });

  it("refuses to remove a record that is itself a deletion", async () => {
    const { ada, ids, list } = createList([note("a", { remove: undefined })]);
    const [id = ""] = await ids();
    await expect(list.remove(id, ada)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});

describe("the problems of records that are up for review", () => {
  function createCheck(records: SignedRecord[]) {
    const trust = { view: {} };
    const unreadable = { kind: "secret", list: () => Promise.reject(new MeshError("UNAVAILABLE", "EIO")) };
    const list = vi.fn(async () => records);
    const hasUnverified = () => records.some(({ isInEffect }) => !isInEffect);
    const context = { trust } as Parameters<typeof signaturesFeature>[0];
    const feature = signaturesFeature(context, {
      sources: () => [unreadable, { kind: "note", list, hasUnverified }],
    });
    return { feature, list, trust, check: async () => feature.problems?.onRequest?.() };
  }
  const lapsed = { problem: "node-removed" } as const;

  it("puts the records to review under one entry, and leaves out history", async () => {
    const { check } = createCheck([note("a", lapsed), note("b"), note("c", { ...lapsed, isObsolete: true })]);
    expect(await check()).toMatchObject([
      { key: "lapsed signatures", text: expect.stringContaining("1 record could be") },
      { key: "signature note a", causes: ["lapsed signatures"], right: { resource: "notes", name: "a" } },
    ]);
  });

  it("does not describe a record that needs several rights, and shows it only to admins", async () => {
    const rights = [
      { verb: "get", resource: "devices" },
      { verb: "create", resource: "jobs" },
    ] as const;
    const { check } = createCheck([note("a", { ...lapsed, rights, description: "Runs unlock-door" })]);
    const [, lapse] = (await check()) ?? [];
    expect(lapse?.right).toEqual({ verb: "update", resource: "mesh" });
    expect(JSON.stringify(lapse)).not.toContain("unlock-door");
  });

  it("sees a renewal at once", async () => {
    const records = [note("a", lapsed)];
    const { check } = createCheck(records);
    await check();
    records[0] = note("a");
    expect(await check()).toEqual([]);
  });

  it("examines valid records again only after users or members have changed", async () => {
    const { check, list, trust } = createCheck([note("a")]);
    await check();
    await check();
    expect(list).toHaveBeenCalledTimes(1);
    trust.view = {};
    await check();
    expect(list).toHaveBeenCalledTimes(2);
  });

  it("reports an unverified record as soon as it has arrived", async () => {
    const records: SignedRecord[] = [];
    const { check } = createCheck(records);
    await check();
    records.push(note("a", { problem: "invalid", isInEffect: false }));
    expect(await check()).toHaveLength(2);
  });

  it("reports a record that the peer has come across in the background", async () => {
    const records: SignedRecord[] = [];
    const { check, feature, trust } = createCheck(records);
    await check();
    records.push(note("a", lapsed));
    feature.noteExamined(trust.view, ["note"]);
    expect(await check()).toHaveLength(2);
  });
});
