import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { sampleNodeId, VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import * as z from "zod";
import { isProblem } from "../problems.ts";
import { MemoryDisk } from "../testing/memory-state.ts";
import { afterLoading, damageSuffix, StateStore, stateList, stateMap, stateValue } from "./index.ts";

const notes = {
  name: "notes",
  backup: { omitted: "transient" },
  ifLost: "notes are gone",
  whenFull: "refuse",
} as const;
const noteSchema = z.object({ text: z.string() });
const map = stateMap(noteSchema);
const list = stateList(noteSchema, { field: "notes" });
const DAMAGED = "The file notes on pi-a was damaged";
const { signal } = new AbortController();

async function start(text: string, disk = new MemoryDisk()) {
  const clock = new VirtualClock();
  disk.texts.set("notes", text);
  const store = new StateStore({ clock, disk, logger: silentLogger, random: seededRandom(1) }, [
    notes,
    { name: "identity", backup: { omitted: "identity" }, kind: "text" },
  ]);
  await store.start();
  const titles = () =>
    store
      .findings({ id: sampleNodeId(1), name: "pi-a" })
      .filter(isProblem)
      .map(({ title }) => title);
  const copies = () => [...disk.texts].filter(([name]) => name !== "notes").map(([, copy]) => copy);
  return { clock, copies, disk, store, titles };
}

describe("writing a state file", () => {
  it("keeps the unknown fields of the envelope and of untouched entries", async () => {
    const { disk, store } = await start('{"notes":[{"text":"a","pin":1},{"text":"b","pin":2}],"more":true}');
    await store.open(notes, list).replace([{ text: "a" }, { text: "c" }]);
    expect(disk.texts.get("notes")).toBe('{"notes":[{"text":"a","pin":1},{"text":"c"}],"more":true}');
  });

  it("keeps a copy before it replaces an unknown entry of the same key", async () => {
    const { copies, store } = await start('{"a":{"drawing":1}}');
    await store.open(notes, map).set("a", { text: "a" });
    expect(copies()).toEqual(['{"a":{"drawing":1}}']);
  });

  it("applies overlapping updates to a bare list in order", async () => {
    const { disk, store } = await start("[1]");
    const file = store.open(notes, stateList(z.number()));
    await Promise.all([2, 3].map((added) => file.update((all) => [...all, added])));
    expect(disk.texts.get("notes")).toBe("[1,2,3]");
  });

  it("forgets the key of a deleted entry", async () => {
    const { store } = await start('{"a":{"text":"a"}}');
    const file = store.open(notes, map);
    await file.set("a", undefined);
    expect(file.all()).toEqual([]);
  });

  it("skips an update that changes nothing", async () => {
    const { disk, store } = await start('{"a":{"text":"a"}}');
    disk.beforeWrite = vi.fn();
    await store.open(notes, map).update("a", (note) => note);
    expect(disk.beforeWrite).not.toHaveBeenCalled();
  });

  it("changes nothing when the disk is full", async () => {
    const { disk, store } = await start('{"a":{"text":"a"}}');
    const file = store.open(notes, map);
    disk.isFull = true;
    await expect(file.set("a", undefined)).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    expect(file.get("a")).toEqual({ text: "a" });
  });

  it("spills unless the write must reach the disk", async () => {
    const { disk, store } = await start("{}");
    const file = store.open({ ...notes, whenFull: "spill" }, map);
    disk.isFull = true;
    await file.set("a", { text: "a" });
    await expect(file.set("b", { text: "b" }, { mustReachDisk: true })).rejects.toThrow("ENOSPC");
    expect(file.values()).toEqual([{ text: "a" }]);
  });

  it("gives the reason DISK_FULL for a write that a full disk refuses", async () => {
    const { disk, store } = await start("{}");
    const file = store.open(notes, map);
    disk.isFull = true;
    await expect(file.set("a", { text: "a" })).rejects.toMatchObject({ reason: "DISK_FULL" });
  });

  it.each(["constructor", "__proto__"])("treats %s like any other key", async (key) => {
    const { disk, store } = await start("{}");
    const file = store.open(notes, map);
    await file.update(key, (note) => note ?? { text: "a" });
    expect(disk.texts.get("notes")).toBe(`{"${key}":{"text":"a"}}`);
  });
});

describe("a damaged state file", () => {
  const values = ["a", 'b"},{\\', "c"].map((text) => ({
    text,
    inner: { note: { text: "inner" } },
    list: [{ text: "x" }, { text: "y" }],
  }));
  const shapes = [
    {
      shape: "list",
      text: JSON.stringify({ notes: values }),
      members: values.map((each) => JSON.stringify(each)),
      layout: list.layout,
    },
    {
      shape: "map",
      text: JSON.stringify(Object.fromEntries(values.entries())),
      members: values.map((each, key) => `"${key}":${JSON.stringify(each)}`),
      layout: map.layout,
    },
  ];

  it.each(shapes)(
    "yields exactly the intact entries of a $shape, wherever it is zeroed or cut",
    ({ layout, members, text }) => {
      for (let index = 0; index < text.length; index++) {
        for (const damaged of [text.slice(0, index), `${text.slice(0, index)}\0${text.slice(index + 1)}`]) {
          const intact = values.filter((_, position) => damaged.includes(members[position] ?? ""));
          expect(
            layout.salvage(damaged).map(([, value]) => value),
            damaged,
          ).toEqual(intact);
        }
      }
    },
  );

  it.each(["", "\0\0\0\0", "null", "[]"])("is reported if it consists of %j", async (text) => {
    const { store, titles } = await start(text);
    expect(await store.open(notes, stateValue(noteSchema)).read()).toBeUndefined();
    expect(titles()).toEqual([DAMAGED]);
  });

  it("is used on a full disk, and repaired once there is room for the copy", async () => {
    const cut = '{"a":{"text":"a"},"b":{"te';
    const { clock, copies, disk, store, titles } = await start(cut);
    const file = store.open(notes, map);
    disk.isFull = true;
    await file.load();
    await clock.advance(10_000);
    expect([file.values(), disk.texts.get("notes"), titles()]).toEqual([[{ text: "a" }], cut, [DAMAGED]]);
    disk.isFull = false;
    await clock.advance(10_000);
    expect([disk.texts.get("notes"), copies()]).toEqual(['{"a":{"text":"a"}}', [cut]]);
  });

  it("yields the intact numbers of a bare list", () => {
    const entries = stateList(z.number()).layout.salvage("[1,2,x,4]");
    expect(entries.map(([, value]) => value)).toEqual([1, 2, 4]);
  });

  it("leaves no timer once its copy has been deleted", async () => {
    const { clock, disk, store } = await start("{");
    await store.open(notes, map).load();
    disk.texts.clear();
    await clock.advance(80_000);
    expect(clock.pendingTimers).toBe(0);
  });

  it("is no longer reported once its copy has been deleted", async () => {
    const { clock, disk, store, titles } = await start("{");
    await store.open(notes, map).load();
    disk.texts.clear();
    await clock.advance(80_000);
    expect(titles()).toEqual([]);
  });

  it("sends an alert for new damage, and only lists a copy from long ago", async () => {
    const disk = new MemoryDisk();
    disk.texts.set(`notes${damageSuffix(0)}`, "");
    const { clock, store } = await start("{", disk);
    await store.open(notes, map).load();
    await clock.advance(10_000);
    const problems = store.findings({ id: sampleNodeId(1), name: "pi-a" }).filter(isProblem);
    expect(problems.map(({ alert }) => alert)).toEqual([undefined, { topic: "disks" }]);
  });

  it("is not reported if it was set aside with the node's identity", async () => {
    const disk = new MemoryDisk();
    for (const name of ["notes", "identity"]) disk.texts.set(`${name}.damaged-1970-01-01T00-00-00-000Z`, "");
    expect((await start("{}", disk)).titles()).toEqual([]);
  });
});

describe("the spare copy of a sealed file", () => {
  const sealed = { ...notes, isSealed: true } as const;
  const vault = { seal: (text: string) => text, open: (text: string) => text };

  it("follows a file that an older release has changed", async () => {
    const { disk, store } = await start("{}");
    disk.texts.set("notes.spare", '{"a":{"text":"deleted"}}');
    await store.open(sealed, map, vault).load();
    expect(disk.texts.get("notes.spare")).toBe("{}");
  });

  it("does not bring back a value that an older release has removed", async () => {
    const { disk, store } = await start("");
    disk.texts.set("notes.spare", '{"text":"removed"}').delete("notes");
    expect(await store.open(sealed, stateValue(noteSchema), vault).read()).toBeUndefined();
    expect(disk.texts.size).toBe(0);
  });

  it("survives a read error while it is the only copy", async () => {
    const { disk, store } = await start("");
    disk.texts.set("notes.spare", '{"a":{"text":"a"}}').delete("notes");
    disk.unreadable.add("notes.spare");
    await expect(store.open(sealed, map, vault).load()).rejects.toMatchObject({ code: "UNAVAILABLE" });
    expect(disk.texts.has("notes.spare")).toBe(true);
  });

  it("is removed if the disk has room only for the file itself", async () => {
    const { disk, store } = await start('{"a":{"text":"a"}}');
    const file = store.open(sealed, map, vault);
    await file.load();
    disk.beforeWrite = () => {
      disk.isFull = true;
    };
    await file.set("a", undefined);
    expect([...disk.texts]).toEqual([["notes", "{}"]]);
  });
});

describe("a service that needs an unreadable state file", () => {
  async function startWaiting() {
    const { clock, disk, store } = await start("{}");
    const inner = { name: "notes", start: vi.fn(async () => {}), stop: vi.fn(async () => {}) };
    const service = afterLoading([store.open(notes, map)], inner);
    disk.unreadable.add("notes");
    await service.start(signal);
    await clock.advance(60_000);
    disk.unreadable.clear();
    return { clock, inner, service };
  }

  it("starts once the file is readable", async () => {
    const { clock, inner } = await startWaiting();
    expect(inner.start).not.toHaveBeenCalled();
    await clock.advance(5_000);
    expect(inner.start).toHaveBeenCalledOnce();
  });

  it("does not start after it has been stopped", async () => {
    const { clock, inner, service } = await startWaiting();
    await service.stop();
    await clock.advance(5_000);
    expect(inner.start).not.toHaveBeenCalled();
  });
});
