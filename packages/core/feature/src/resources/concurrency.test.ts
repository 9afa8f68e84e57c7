import { defineResource } from "@pi-controller/procedures/resource";
import { defineManifest, writableByOperators } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { ForgedEdits, TestMesh } from "../testing/index.ts";
import type { Edit } from "./edit.ts";
import { type Behaviour, ResourceStore, withResources } from "./index.ts";

const spec = z.strictObject({ name: z.string(), text: z.string() });
const notes = defineResource({ kind: "notes", noun: "note", limit: 10, spec });
const { procedures } = notes;
const manifest = defineManifest({ name: "notes", resources: { notes: writableByOperators } });

async function start(behaviour: Behaviour<z.infer<typeof spec>> = {}) {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => {
      const store = new ResourceStore(context, notes, behaviour);
      return { notes: withResources([store], { store }) };
    },
  });
  await mesh.add("a", "b");
  const settle = () => mesh.clock.advance(1_000);
  const feature = () => mesh.peer("a").features.notes;
  async function save(at: string, text: string, name = "memo") {
    await mesh.call(procedures.set, { name, text }, { at });
    await settle();
  }
  return {
    mesh,
    settle,
    feature,
    save,
    forged: new ForgedEdits(mesh.node("b"), "notes"),
    texts: () =>
      Object.fromEntries(
        feature()
          .store.all()
          .map(({ name, spec: { text } }) => [name, text]),
      ),
    records: async () => (await feature().signedRecords?.[0]?.list()) ?? [],
    rename: (from: string, name: string) =>
      mesh.run(feature().store.edit(from, (note) => note && { ...note, name }, mesh.caller())),
  };
}

/** The resource with the id zed is shown as memo-2. */
async function startWithNamesakes() {
  const started = await start();
  const { mesh, rename, save, settle } = started;
  await save("a", "renamed", "zed");
  mesh.partition(["b"]);
  await rename("zed", "memo");
  await save("b", "created");
  mesh.heal();
  await settle();
  return started;
}

it("an edit that arrives during the checks of another one is listed as a conflict", async () => {
  const checked = Promise.withResolvers<void>();
  const { feature, mesh, save, settle } = await start({
    check: async (note) => (note.text === "slow" ? checked.promise.then(() => note) : note),
  });
  await save("a", "first");
  const slow = feature().store.save({ name: "memo", text: "slow" }, mesh.caller());
  await settle();
  await save("b", "quick");
  checked.resolve();
  await mesh.run(slow);
  await settle();
  expect(await feature().conflicts?.()).toMatchObject([{ lost: { content: { text: "quick" } } }]);
});

it("signing a resource again does not bring back what was taken from that version", async () => {
  const shortened = new Set<number>();
  const { feature, mesh, records, save, texts } = await start({
    current: ({ spec: note, version }) => (shortened.has(version) ? { ...note, text: "short" } : note),
  });
  await save("a", "long");
  shortened.add(feature().store.require("memo").version);
  await mesh.run(Promise.resolve((await records())[0]?.keep(mesh.caller())));
  expect(texts()).toEqual({ memo: "short" });
});

it("a reference to one of two resources with one name does not lead to the other", async () => {
  const { feature } = await startWithNamesakes();
  expect(feature().store.nameOfId("zed")).toBe("memo-2");
});

it("removing the signed record of one of two resources with one name keeps the other", async () => {
  const { mesh, records, texts } = await startWithNamesakes();
  const record = (await records()).find(({ key }) => key === "memo-2");
  await mesh.run(Promise.resolve(record?.remove?.(mesh.caller())));
  expect(texts()).toEqual({ memo: "created" });
});

it.each([
  ["is malformed", { name: "memo" }],
  ["has another name", { name: "other", text: "planted" }],
])("an unverified edit whose content %s cannot be signed", async (_how, content) => {
  const { forged, mesh, records, save, settle } = await start();
  await save("a", "one");
  const [edit] = forged.all() as [Edit];
  await mesh.run(forged.put(forged.altered(edit, { version: edit.version + 1, content })));
  await settle();
  const kept = Promise.resolve((await records()).at(-1)?.keep(mesh.caller()));
  await expect(mesh.run(kept)).rejects.toThrow("can only be deleted");
});

it("a kind says at once that an edit has arrived that it cannot verify", async () => {
  const { feature, forged, mesh, save, settle } = await start();
  await save("a", "one");
  const hasUnverified = () => feature().signedRecords?.[0]?.hasUnverified?.();
  expect(hasUnverified()).toBe(false);
  const [edit] = forged.all() as [Edit];
  await mesh.run(forged.put(forged.altered(edit, { version: edit.version + 1 })));
  await settle();
  expect(hasUnverified()).toBe(true);
});

it("an undo does not skip the revisions that no reachable node has", async () => {
  const { mesh, save, settle } = await start();
  await save("a", "one");
  mesh.crash("a");
  for (const text of ["two", "three"]) await save("b", text);
  await mesh.start("a");
  await settle();
  await mesh.stop("b");
  await expect(mesh.call(procedures.undo, { name: "memo" }, { at: "a" })).rejects.toThrow(
    "The previous revision is not in the history",
  );
});

it("the undo of a rename returns the resource with its earlier name", async () => {
  const { mesh, rename, save } = await start();
  await save("a", "one");
  await rename("memo", "plan");
  expect(await mesh.call(procedures.undo, { name: "plan" })).toMatchObject({ spec: { name: "memo" } });
});

it("a replaced edit that was put back leaves the document with the next change", async () => {
  const { forged, mesh, save, settle } = await start();
  await save("a", "one");
  const older = forged.all();
  await save("a", "two");
  await mesh.run(forged.put(...older));
  await settle();
  await save("a", "three", "other");
  expect(
    forged
      .all()
      .map(({ content }) => content?.["text"] as string)
      .sort(),
  ).toEqual(["three", "two"]);
});

describe("after 40 runs of a peer have edited a resource", () => {
  /** @returns the texts that the other node then lists as lost */
  async function lostAfterRuns(
    { mesh, save, settle }: Awaited<ReturnType<typeof start>>,
    reunite: () => unknown,
  ) {
    for (let run = 1; run <= 40; run++) {
      await mesh.restart("a");
      await save("a", `run ${run}`);
    }
    await reunite();
    await settle();
    const { conflicts, store } = mesh.peer("b").features.notes;
    expect(store.require("memo").spec.text).toBe("run 40");
    return (await conflicts?.())?.map(({ lost }) => lost.content);
  }

  it("an edit from the other side of a split is a conflict", async () => {
    const started = await start();
    const { mesh, save } = started;
    await save("b", "first");
    mesh.partition(["b"]);
    await save("b", "lost");
    expect(await lostAfterRuns(started, () => mesh.heal())).toMatchObject([{ text: "lost" }]);
  });

  it("the edit of a node that was off meanwhile is no conflict", async () => {
    const started = await start();
    const { mesh, save } = started;
    await save("b", "first");
    await mesh.stop("b");
    expect(await lostAfterRuns(started, () => mesh.start("b"))).toEqual([]);
  });

  it("an earlier conflict of that peer is still listed", async () => {
    const started = await start();
    const { mesh, save, settle } = started;
    mesh.partition(["b"]);
    await save("a", "lost");
    await save("b", "won");
    mesh.heal();
    await settle();
    expect(await lostAfterRuns(started, settle)).toMatchObject([{ text: "lost" }]);
  });
});
