import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import { randomInteger } from "@pi-controller/runtime";
import { defineManifest } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { TestMesh } from "./testing/index.ts";
import { TrackedCollection } from "./tracked-collection.ts";

const schema = z.object({ colour: z.string(), signature: z.string() });
type Lamp = z.infer<typeof schema>;
const collection = defineCollection({ name: "lamp", backup: { omitted: "transient" }, schema });
const notes = defineCollection({
  name: "edits-lamp",
  backup: { omitted: "transient" },
  schema: z.looseObject({}),
});
const manifest = defineManifest({ name: "lamp" });
const KEY = "lamp";
const NODES = ["a", "b", "c"];

async function startMesh(seed = 1) {
  const mesh = new TestMesh({
    manifests: [manifest],
    seed,
    features(context) {
      const records: TrackedCollection<Lamp> = new TrackedCollection<Lamp>(context, {
        kind: "lamp",
        collection,
        whenLapsed: "persists",
        digestOf: ({ colour }) => hash("sha256", colour),
        keyOf: () => KEY,
        right: { verb: "update", resource: "mesh" },
        describe: ({ colour }) => colour,
        subjectOf: () => "the lamp",
        contentOf: ({ colour }) => ({ colour }),
        page: "lamp",
        isCautious: (lamp) => lamp?.colour === "red",
        restore: ({ colour }, call) => records.put({ colour }, call),
      });
      return { lamp: { records, services: [records] } };
    },
  });
  await mesh.add(...NODES);
  const lamp = (at: string) => mesh.peer(at).features.lamp.records;
  const settle = () => mesh.clock.advance(1_000);
  const set = async (at: string, colour: string | null) => {
    await (colour === null ? lamp(at).delete(KEY) : lamp(at).put({ colour }, mesh.caller({ at })));
    await settle();
  };
  const heal = () => {
    mesh.heal();
    return settle();
  };
  const split = async (onA: string | null, onB: string | null) => {
    await set("a", "white");
    mesh.partition(["b"]);
    await set("a", onA);
    await set("b", onB);
    await heal();
  };
  return {
    ...{ heal, lamp, mesh, set, settle, split },
    /** The records without their notes. */
    records: mesh.node("c").documents.mesh.collection(collection),
    notes: mesh.node("c").documents.mesh.collection(notes),
    colourAt: async (at: string) => (await lamp(at).get(KEY))?.colour,
    lostAt: async (at: string) => (await lamp(at).conflicts()).map(({ lost }) => lost.description),
  };
}

describe("a tracked setting", () => {
  it("stores the winner as a plain record", async () => {
    const { records, split } = await startMesh();
    await split("red", "green");
    expect(records.get(KEY)).toEqual({ colour: "red", signature: expect.any(String) });
  });

  it("follows an edit without a note, and keeps the lost edit listed", async () => {
    const { colourAt, lamp, lostAt, mesh, records, settle, split } = await startMesh();
    await split("red", "green");
    await records.put(KEY, await lamp("c").sign({ colour: "blue" }, mesh.caller()));
    await mesh.restart("a");
    await settle();
    expect([await colourAt("a"), await lostAt("a")]).toEqual(["blue", ["green"]]);
  });

  it("follows a deletion without a note although an earlier deletion has lost", async () => {
    const { colourAt, lostAt, mesh, records, settle, split } = await startMesh();
    await split("red", null);
    await records.delete(KEY);
    await mesh.restart("a");
    await settle();
    expect([await colourAt("a"), await lostAt("a")]).toEqual([undefined, []]);
  });

  it("is not undone by a renewal of its signature on the other side of a split", async () => {
    const { colourAt, heal, lamp, lostAt, mesh, set } = await startMesh();
    await set("a", "white");
    mesh.partition(["b"]);
    await set("a", "green");
    for (const user of ["bea", "bob"])
      await (await lamp("b").list())[0]?.renew(mesh.caller({ at: "b", user }));
    await heal();
    expect([await colourAt("b"), await lostAt("b")]).toEqual(["green", []]);
  });

  it("keeps one note however often it is edited", async () => {
    const { notes, set } = await startMesh();
    for (const at of NODES) for (const colour of ["red", null, at]) await set(at, colour);
    expect(notes.all()).toHaveLength(1);
  });

  it("does not list a lost edit that no user has signed", async () => {
    const { lostAt, notes, set, settle } = await startMesh();
    await set("a", "white");
    const record = { colour: "forged", signature: "none" };
    await notes.put("forged", { id: "forged", key: KEY, version: 1, record, seen: [] });
    await settle();
    expect(await lostAt("a")).toEqual([]);
  });

  it("can be edited after a member has forged the highest version", async () => {
    const { colourAt, notes, set } = await startMesh();
    await notes.put("top", { id: "top", key: KEY, version: Number.MAX_SAFE_INTEGER, record: null, seen: [] });
    await set("a", "white");
    expect([await colourAt("b"), notes.get("top")]).toEqual(["white", undefined]);
  });

  it("lists a lost edit's signature, so that a change of password carries it over", async () => {
    const { lamp, split } = await startMesh();
    await split("red", "green");
    expect((await lamp("c").list())[1]).toMatchObject({ description: "green", isObsolete: true });
  });

  it.each(["restore", "discard"] as const)("refuses to %s a lost deletion for a monitor", async (action) => {
    const { lamp, mesh, split } = await startMesh();
    await split("red", null);
    const [conflict] = await lamp("c").conflicts();
    await expect(conflict?.[action]?.(mesh.caller({ user: "monitor" }), undefined)).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8])("loses no edit silently in random splits (seed %i)", async (seed) => {
    const { colourAt, heal, lostAt, mesh, set, settle } = await startMesh(seed);
    const anyNode = () => NODES[randomInteger(mesh.random, NODES.length)] ?? "";
    /** The edits that nobody has replaced knowingly. */
    const expected = new Set<string | undefined>();
    for (let step = 0; step < 40; step++) {
      mesh.partition([anyNode()]);
      await settle();
      const at = anyNode();
      expected.delete(await colourAt(at));
      await set(at, `colour ${step}`);
      expected.add(`colour ${step}`);
    }
    await heal();
    const winner = await colourAt("a");
    for (const at of NODES) {
      expect(await colourAt(at)).toBe(winner);
      expect(new Set([winner, ...(await lostAt(at))])).toEqual(expected);
    }
  });
});
