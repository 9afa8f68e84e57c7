import { hash } from "node:crypto";
import { DryRunPassed } from "@pi-controller/procedures";
import { defineResource } from "@pi-controller/procedures/resource";
import { defineManifest, writableByOperators } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { ForgedEdits, TestMesh } from "../testing/index.ts";
import { describeKind } from "../testing/kind-contract.ts";
import { describeResourceContract, type Variant } from "../testing/resource-contract.ts";
import type { Edit } from "./edit.ts";
import { ResourceStore, withResources } from "./index.ts";
import { formerSource, withUnsignedDeletions } from "./migrations.ts";

const notes = defineResource({
  kind: "notes",
  noun: "note",
  limit: 300,
  spec: z.strictObject({
    name: z.string(),
    text: z.string(),
    tags: z.record(z.string(), z.string()).default({}),
  }),
});
const links = defineResource({
  kind: "links",
  noun: "link",
  limit: 3,
  spec: z.strictObject({ name: z.string(), note: z.string() }),
});
const { procedures } = notes;
const manifest = defineManifest({
  name: "notes",
  resources: { notes: writableByOperators, links: writableByOperators },
});

const oldSchema = z.object({ name: z.string(), text: z.string(), version: z.int(), signature: z.string() });
const oldNotes = { name: "old-notes", schema: oldSchema };
const oldDigest = (name: string, text: string, version: number) =>
  hash("sha256", `${name} ${text} ${version}`);
const oldSource = formerSource(
  oldNotes.name,
  () => oldSchema,
  ({ name, signature, text, version }) => ({
    name,
    version,
    signature,
    digest: oldDigest(name, text, version),
    content: { name, text },
  }),
);

async function start(nodes = ["a", "b"]) {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => {
      const store = new ResourceStore(context, notes, {
        parts: { maps: ["tags"] },
        isCautious: (note) => note?.text === "locked",
        formerly: { sources: withUnsignedDeletions(oldSource, (key) => key) },
      });
      const linked = new ResourceStore(context, links, { references: [{ field: "note", to: store }] });
      return { notes: withResources([store, linked], { store }) };
    },
  });
  await mesh.add(...nodes);
  const settle = () => mesh.clock.advance(1_000);
  const featureAt = (at: string) => mesh.peer(at).features.notes;
  async function save(at: string, text: string, { name = "memo", tags = {}, user = "ada" } = {}) {
    await mesh.call(procedures.set, { name, text, tags }, { at, user });
    await settle();
  }
  async function heal() {
    mesh.heal();
    await settle();
  }
  async function putOld(at: string, text: string, version: number, signed = text) {
    const record = { name: "memo", text, version, signature: `ada/${oldDigest("memo", signed, version)}` };
    await mesh.run(mesh.node(at).documents.mesh.collection(oldNotes).put("memo", record));
    await settle();
  }
  return {
    mesh,
    settle,
    featureAt,
    save,
    heal,
    putOld,
    forged: new ForgedEdits(mesh.node("b"), "notes"),
    textAt: (at: string) => featureAt(at).store.find("memo")?.spec.text,
    conflictsAt: async (at: string) => (await featureAt(at).conflicts?.()) ?? [],
    recordsAt: async (at: string) => (await featureAt(at).signedRecords?.[0]?.list()) ?? [],
    historyAt: async (at: string) => (await mesh.call(procedures.history, { name: "memo" }, { at })).items,
  };
}

describeKind(notes, async () => ({
  mesh: (await start()).mesh,
  specs: [
    { name: "memo", text: "one", tags: {} },
    { name: "memo", text: "two", tags: {} },
    { name: "memo", text: "three", tags: {} },
  ],
}));

describeResourceContract("a note", async () => {
  const { conflictsAt, mesh, textAt } = await start(["a", "b", "c"]);
  return {
    mesh,
    save: (at, variant) =>
      variant === undefined
        ? mesh.call(procedures.delete, { name: "memo" }, { at })
        : mesh.call(procedures.set, { name: "memo", text: `${variant}` }, { at }),
    read: async (at) => (textAt(at) && Number(textAt(at))) as Variant,
    conflicts: conflictsAt,
  };
});

it("a node refuses an edit that names another author than its signer", async () => {
  const { forged, save, settle, textAt } = await start();
  await save("a", "first");
  const edit = forged.all()[0] ?? expect.fail("No edit");
  const change = { changedBy: "ada", content: { name: "memo", text: "second" }, version: edit.version + 1 };
  await Promise.all([forged.put(forged.altered(edit, change, "bob")), settle()]);
  expect(textAt("a")).toBe("first");
});

describe("after a split", () => {
  it("edits of different parts both count", async () => {
    const { conflictsAt, featureAt, heal, mesh, save } = await start();
    await save("a", "one");
    mesh.partition(["b"]);
    await save("a", "two", { tags: { constructor: "x" } });
    await save("b", "one", { tags: { room: "shed" } });
    await heal();
    for (const at of "ab")
      expect(featureAt(at).store.require("memo").spec).toEqual({
        name: "memo",
        text: "two",
        tags: { constructor: "x", room: "shed" },
      });
    expect(await conflictsAt("a")).toEqual([]);
  });

  it("a cautious edit beats a later one", async () => {
    const { heal, mesh, save, textAt } = await start();
    mesh.partition(["b"]);
    await save("a", "locked");
    await save("b", "open");
    await heal();
    expect(textAt("b")).toBe("locked");
  });

  it("a conflict stays open when the loser's node edits the winner", async () => {
    const { conflictsAt, heal, mesh, save } = await start();
    mesh.partition(["b"]);
    await save("a", "lost");
    await save("b", "won");
    await heal();
    await save("a", "edited");
    await mesh.add("c");
    for (const at of "abc")
      expect(await conflictsAt(at)).toMatchObject([{ lost: { content: { text: "lost" } } }]);
  });

  it("two resources that got one name both stay reachable", async () => {
    const { featureAt, heal, mesh, save } = await start();
    await save("a", "renamed", { name: "zed" });
    mesh.partition(["b"]);
    await mesh.run(
      featureAt("a").store.edit("zed", (note) => note && { ...note, name: "memo" }, mesh.caller()),
    );
    await save("b", "created");
    await heal();
    expect(
      featureAt("a")
        .store.all()
        .map(({ spec }) => [spec.name, spec.text]),
    ).toEqual([
      ["memo", "created"],
      ["memo-2", "renamed"],
    ]);
  });
});

describe("a reference", () => {
  async function linked() {
    const started = await start();
    await started.save("a", "one");
    await started.mesh.call(links.procedures.set, { name: "link", note: "memo" });
    return started;
  }

  it("follows a rename, and not the new resource with the old name", async () => {
    const { featureAt, mesh, save } = await linked();
    await mesh.run(
      featureAt("a").store.edit("memo", (note) => note && { ...note, name: "plan" }, mesh.caller()),
    );
    await save("a", "another");
    expect(await mesh.call(links.procedures.get, { name: "link" }, { at: "b" })).toEqual({
      name: "link",
      note: "plan",
    });
  });

  it("keeps its target from being deleted", async () => {
    const { mesh } = await linked();
    await expect(mesh.call(procedures.delete, { name: "memo" })).rejects.toThrow(
      "First remove the link link",
    );
  });

  it("to an unknown name is refused with its field", async () => {
    const { mesh } = await linked();
    await expect(mesh.call(links.procedures.set, { name: "link", note: "none" })).rejects.toMatchObject({
      details: { fields: [{ field: "note", message: "there is no note named none" }] },
    });
  });
});

describe("the history", () => {
  it("of a node that was off has the edits that it missed", async () => {
    const { historyAt, mesh, save, settle } = await start();
    mesh.crash("b");
    for (const text of ["one", "two", "three"]) await save("a", text, { user: text });
    await mesh.start("b");
    await settle();
    expect(await historyAt("b")).toMatchObject([
      { revision: 3, changedBy: "three", state: "current" },
      { revision: 2, changedBy: "two", state: "replaced" },
      { revision: 1, changedBy: "one", state: "replaced" },
    ]);
  });

  it("takes no edit from another node that is not an ancestor", async () => {
    const { forged, historyAt, mesh, save } = await start();
    for (const text of ["one", "two"]) await save("a", text);
    const { ownEdits } = mesh.node("a");
    const planted = forged.altered(forged.all()[0] as Edit, {
      revision: 1,
      content: { name: "memo", text: "planted" },
    });
    ownEdits.rows = ownEdits.rows.map((row) =>
      row.isHead ? row : { ...row, record: JSON.stringify(planted.record) },
    );
    await mesh.stop("b");
    await mesh.add("c");
    expect((await historyAt("c")).map(({ spec }) => spec?.["text"])).toEqual(["two"]);
  });

  it("shows each revision with all of its parts", async () => {
    const { historyAt, save } = await start();
    await save("a", "one");
    await save("a", "one", { tags: { room: "shed" } });
    await save("a", "two", { tags: { room: "attic" } });
    expect((await historyAt("b")).map(({ spec }) => [spec?.["text"], spec?.["tags"]])).toEqual([
      ["two", { room: "attic" }],
      ["one", { room: "shed" }],
      ["one", {}],
    ]);
  });

  it("takes no room in the mesh document", async () => {
    const { forged, historyAt, save } = await start();
    for (let count = 1; count <= 25; count++) await save(count % 3 === 0 ? "a" : "b", `${count}`);
    expect([forged.records.all().length, (await historyAt("a")).length]).toEqual([1, 10]);
  });
});

describe("a hostile member", () => {
  it.each([
    ["altered", undefined],
    ["signed without the right", "nemo"],
  ])("changes nothing with an edit that is %s", async (_how, user) => {
    const { forged, mesh, recordsAt, save, settle, textAt } = await start();
    await save("a", "one");
    mesh.users.setRights("nemo", () => false);
    const [edit] = forged.all() as [Edit];
    await mesh.run(forged.put(forged.altered(edit, { version: edit.version + 1, content: null }, user)));
    await mesh.add("c");
    await settle();
    expect(["a", "b", "c"].map(textAt)).toEqual(["one", "one", "one"]);
    expect(await recordsAt("c")).toMatchObject([
      { isInEffect: true },
      { key: "memo (unverified)", isInEffect: false },
    ]);
  });

  it("cannot take over a resource by giving it a name that it has rights for", async () => {
    const { featureAt, forged, mesh, save, settle } = await start();
    await save("a", "one");
    mesh.users.setRights("bob", ({ name }) => name === "mine");
    const [edit] = forged.all() as [Edit];
    const changes = { version: edit.version + 1, name: "mine", content: { name: "mine", text: "taken" } };
    await mesh.run(forged.put(forged.altered(edit, changes, "bob")));
    await settle();
    expect(
      featureAt("a")
        .store.all()
        .map(({ name }) => name),
    ).toEqual(["memo"]);
  });

  it("cannot use up the versions", async () => {
    const { forged, mesh, save, textAt } = await start();
    await save("a", "one");
    await mesh.run(
      forged.put(forged.altered(forged.all()[0] as Edit, { version: Number.MAX_SAFE_INTEGER }, "ada")),
    );
    await save("a", "two");
    expect(textAt("b")).toBe("two");
  });

  it.each([
    ["an edit", "two"],
    ["a deletion", undefined],
  ])("cannot undo %s by putting the older edit back, even for a new node", async (_what, text) => {
    const { conflictsAt, forged, mesh, save, settle, textAt } = await start();
    await save("a", "one");
    const older = forged.all();
    await (text ? save("a", text) : mesh.call(procedures.delete, { name: "memo" }));
    await settle();
    await mesh.run(forged.put(...older));
    await mesh.restart("a");
    await mesh.add("c");
    await settle();
    expect(["a", "b", "c"].map(textAt)).toEqual([text, text, text]);
    expect(await conflictsAt("c")).toEqual([]);
  });

  it("cannot delete an edit from the document for good", async () => {
    const { forged, mesh, save, settle } = await start();
    await save("a", "one");
    await mesh.run(forged.deleteAll());
    await settle();
    expect(forged.all()).toHaveLength(1);
  });
});

describe("an old record", () => {
  it("is in force on every node, until an edit replaces it without a conflict", async () => {
    const { conflictsAt, mesh, putOld, save, textAt } = await start();
    await putOld("a", "old", 5);
    expect(textAt("b")).toBe("old");
    await save("b", "new");
    expect([textAt("a"), await conflictsAt("a")]).toEqual(["new", []]);
    expect(mesh.node("a").documents.mesh.collection(oldNotes).all()).toEqual([]);
  });

  it("with other content than was signed changes nothing", async () => {
    const { putOld, textAt } = await start();
    await putOld("a", "forged", 5, "signed");
    expect(textAt("b")).toBeUndefined();
  });

  it("cannot be put back after an edit", async () => {
    const { conflictsAt, putOld, save, textAt } = await start();
    await putOld("a", "old", 5);
    await save("a", "new");
    await putOld("a", "older", 4);
    expect([textAt("b"), await conflictsAt("b")]).toEqual(["new", []]);
  });

  it.each([6, 2 ** 41])(
    "with the version %i from a node that is upgraded late is a conflict",
    async (version) => {
      const { conflictsAt, putOld, save } = await start();
      await putOld("a", "old", 5);
      await save("a", "new");
      await putOld("b", "late", version);
      expect(await conflictsAt("a")).toHaveLength(1);
    },
  );

  it("that was deleted without a signature stays until a user confirms that", async () => {
    const { mesh, putOld, recordsAt, settle, textAt } = await start();
    await putOld("a", "old", 5);
    const deletions = mesh
      .node("b")
      .documents.mesh.collection({ name: "edits-old-notes", schema: z.looseObject({}) });
    await mesh.run(deletions.put("note", { id: "note", key: "memo", version: 6, record: null }));
    await settle();
    expect(textAt("a")).toBe("old");
    await mesh.run(Promise.resolve((await recordsAt("a")).at(-1)?.keep(mesh.caller())));
    await settle();
    expect(textAt("b")).toBeUndefined();
  });
});

it("applies another node's edit on a full disk, and saves it once there is room", async () => {
  const { mesh, save, textAt } = await start();
  const { ownEdits } = mesh.node("b");
  ownEdits.writeError = new Error("full");
  await save("a", "one");
  expect([textAt("b"), ownEdits.rows]).toEqual(["one", []]);
  ownEdits.writeError = undefined;
  await mesh.clock.advance(60_000);
  expect(ownEdits.rows).toHaveLength(1);
});

it("shows no node only some parts of one change", async () => {
  const { featureAt, save } = await start();
  await save("a", "one");
  const seen = new Set<string>();
  for (const at of "ab") {
    const { store } = featureAt(at);
    store.observe(() => seen.add(JSON.stringify(store.find("memo")?.spec)));
  }
  await save("a", "two", { tags: { room: "shed", shelf: "2" } });
  expect([...seen].map((text) => JSON.parse(text))).toEqual([
    { name: "memo", text: "two", tags: { room: "shed", shelf: "2" } },
  ]);
});

it("keeps a field that a newer node has written", async () => {
  const { forged, mesh, save, settle } = await start();
  await save("a", "one");
  const [edit] = forged.all() as [Edit];
  const content = { ...edit.content, colour: "red" };
  await mesh.run(forged.put(forged.altered(edit, { version: edit.version + 1, content }, "ada")));
  await settle();
  await save("a", "two");
  expect(forged.all()).toMatchObject([{ content: { text: "two", colour: "red" } }]);
});

it("keeps only the latest deletions in the mesh document", async () => {
  const { forged, mesh, settle } = await start();
  for (let count = 0; count < 210; count++) {
    await mesh.call(procedures.set, { name: `n${count}`, text: "" });
    await mesh.call(procedures.delete, { name: `n${count}` });
  }
  await settle();
  expect(forged.records.all()).toHaveLength(201);
});

it("looks at as many edits for one change among 100 resources as among 10", async () => {
  const { featureAt, mesh, save } = await start();
  const lookups = ["a", "b"].map((at) => vi.spyOn(featureAt(at).store.log, "headsOf"));
  async function lookupsAmong(count: number): Promise<number[]> {
    for (let index = 0; index < count; index++) await save("a", "", { name: `n${index}` });
    for (const lookup of lookups) lookup.mockClear();
    for (const text of ["one", "two"]) await save("a", text, { name: `new${count}` });
    await mesh.call(procedures.delete, { name: `new${count}` });
    return lookups.map(({ mock }) => mock.calls.length);
  }
  expect(await lookupsAmong(10)).toEqual(await lookupsAmong(100));
});

it("stores nothing in a dry run", async () => {
  const { forged, mesh } = await start();
  const dryRun = mesh.call(procedures.set, { name: "memo", text: "one" }, { context: { isDryRun: true } });
  await expect(dryRun).rejects.toBeInstanceOf(DryRunPassed);
  expect(forged.records.all()).toEqual([]);
});

it("a node that cannot verify a resource can delete it from those that have accepted it", async () => {
  const { mesh, save } = await start();
  await save("a", "first", { user: "bob" });
  mesh.users.removeAsStolen("bob");
  await mesh.add("late");
  await mesh.clock.advance(1_000);
  await mesh.call(procedures.delete, { name: "memo" }, { at: "late" });
  await mesh.clock.advance(1_000);
  expect(mesh.peer("a").features.notes.store.all()).toEqual([]);
});
