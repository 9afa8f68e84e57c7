import { encodeJson } from "@pi-controller/mesh";
import { describe, expect, test, vi } from "vitest";
import { encodeWrites } from "./content/draft.ts";
import { SharedDocument } from "./content/shared-document.ts";
import { needsAnnouncement, supersedes } from "./generations.ts";
import { epochOf, generationOf, nodeClient } from "./names.ts";
import type { LogChange } from "./store/store.ts";
import {
  authorsOf,
  Fixture,
  guidOf,
  type Peer,
  put,
  putOwn,
  things,
  thingsOf,
} from "./testing/documents-fixture.ts";
import { SimulatedStore } from "./testing/simulated-store.ts";

const EPOCH = "0123456789abcdef";
const guid = (generation: number, epoch = EPOCH) => `${epoch}-${generation}`;
const HIGHEST = guid(999_999_999_999_999);

async function twoPeers() {
  const fixture = new Fixture();
  const [one, other] = [await fixture.add("a"), await fixture.add("b")];
  await fixture.connectAll();
  await fixture.finish(Promise.all([putOwn(one, "mine", 1), putOwn(other, "mine", 1)]));
  await fixture.run(15_000);
  const restart = async () => {
    await fixture.end(one);
    await fixture.begin(one);
    await fixture.connectAll();
    await fixture.finish(one.documents.synced);
  };
  return { fixture, one, other, restart };
}

/** Changes the store of a stopped peer. */
async function tamper(peer: Peer, changes: readonly LogChange[]): Promise<void> {
  const store = new SimulatedStore(peer);
  await store.open();
  await store.write(changes);
  await store.close();
}

describe("a run", () => {
  test("that changes nothing writes nothing to the disk", async () => {
    const { fixture, one, restart } = await twoPeers();
    const before = structuredClone([...one.disk.logs]);
    await restart();
    await fixture.finish(putOwn(one, "mine", 1));
    await fixture.run(30_000);
    expect(structuredClone([...one.disk.logs])).toEqual(before);
  });

  test("starts a new generation on its first change, and runs that change only once", async () => {
    const { fixture, one, other, restart } = await twoPeers();
    const stored = guidOf(one);
    await restart();
    const change = vi.fn<Parameters<typeof one.documents.own.transact>[0]>((transaction) => {
      transaction.put(things, "new", { id: "new", n: transaction.all(things).length });
    });
    await fixture.finish(one.documents.own.transact(change));
    await fixture.run(50);
    expect(change).toHaveBeenCalledOnce();
    expect(guidOf(one)).not.toBe(stored);
    expect(thingsOf(other, one)).toEqual([
      { id: "mine", n: 1 },
      { id: "new", n: 1 },
    ]);
  });

  test("keeps the stored generation if its first change cannot be saved", async () => {
    const { fixture, one, restart } = await twoPeers();
    const stored = guidOf(one);
    await restart();
    one.disk.isFull = true;
    await expect(fixture.finish(putOwn(one, "mine", 2))).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
    expect([guidOf(one), thingsOf(one, one)]).toEqual([stored, [{ id: "mine", n: 1 }]]);
    one.disk.isFull = false;
    await fixture.finish(putOwn(one, "mine", 3));
    expect(guidOf(one)).not.toBe(stored);
  });

  test("of a lone node does not wait for others before it writes", async () => {
    const fixture = new Fixture();
    const peer = await fixture.add("a");
    for (let run = 0; run < 3; run++) {
      // The clock stands still, so a wait would never end.
      await Promise.all([put(peer, "x", run), putOwn(peer, "x", run)]);
      await fixture.end(peer);
      await fixture.begin(peer);
    }
    expect(authorsOf(peer)).toBe(3);
  });
});

describe("new generations", () => {
  test("of a small document cost no disk write of their own", async () => {
    const { fixture, one, other } = await twoPeers();
    const [generation, writes] = [generationOf(guidOf(one) ?? ""), one.disk.writes];
    for (let n = 1; n <= 150; n++) {
      await fixture.finish(putOwn(one, `thing-${n}`, n));
      await fixture.finish(one.documents.own.collection(things).delete(n > 1 ? `thing-${n - 1}` : "mine"));
    }
    await fixture.run(100);
    expect(generationOf(guidOf(one) ?? "")).toBeGreaterThan(generation + 1);
    expect(one.disk.writes - writes).toBe(300);
    expect(thingsOf(other, one)).toEqual([{ id: "thing-150", n: 150 }]);
  });

  test("lose neither their first write nor the queued ones when the peer is killed", async () => {
    const { fixture, one } = await twoPeers();
    await fixture.finish(putOwn(one, "thing-0", 0));
    const first = guidOf(one);
    let n = 0;
    while (guidOf(one) === first) {
      const deleted = one.documents.own.collection(things).delete(`thing-${n++}`);
      await fixture.finish(Promise.all([deleted, putOwn(one, `thing-${n}`, n), putOwn(one, "mine", n)]));
    }
    fixture.kill(one);
    await fixture.begin(one);
    expect(thingsOf(one, one)).toEqual([
      { id: "mine", n },
      { id: `thing-${n}`, n },
    ]);
  });

  test("add no author to the mesh document", async () => {
    const { fixture, one, other, restart } = await twoPeers();
    const authors = authorsOf(other);
    for (let n = 2; n < 6; n++) {
      await restart();
      await fixture.finish(putOwn(one, "mine", n));
      await fixture.run(1000);
      expect(thingsOf(other, one)).toEqual([{ id: "mine", n }]);
    }
    expect(authorsOf(other)).toBe(authors);
  });
});

describe("a peer", () => {
  const entry = { id: "node-a", guid: guid(3) };

  test.each([
    ["accepts any generation if it has none", guid(2), undefined, entry, true],
    ["accepts a higher generation", guid(5), guid(4), entry, true],
    ["rejects a lower generation, even if it is announced", guid(3), guid(4), entry, false],
    ["keeps its generation if the numbers are equal", guid(4, "f".repeat(16)), guid(4), entry, false],
    ["rejects a generation that its owner could not replace", HIGHEST, guid(4), entry, false],
    ["replaces a generation at the limit with the announced one", guid(3), HIGHEST, entry, true],
  ])("%s", (_, offered, held, announced, expected) => {
    expect(supersedes(offered, held, announced)).toBe(expected);
  });

  test("rewrites an entry that names a generation above its own", () => {
    expect(needsAnnouncement(guid(4), { ...entry, guid: HIGHEST })).toBe(true);
  });
});

test("detects a newer copy by the version in the mark of unchecked writes", async () => {
  const { fixture, one, other } = await twoPeers();
  await fixture.end(one);
  const held = guidOf(one) ?? "";
  const own = { guid: held, client: nodeClient(one.id, held), clock: 0 };
  const document = new SharedDocument();
  const log = `node/${one.id}/${held}`;
  // That writer has reused the clock of a lost write.
  const writes = ["a", "b"].map((id) => ({ collection: "things", id, record: JSON.stringify({ id, n: 1 }) }));
  await tamper(one, [
    { kind: "replace", log: "storage", entry: encodeJson({ unchecked: { own } }) },
    { kind: "replace", log, entry: encodeWrites(document, own.client, writes) },
  ]);
  await fixture.begin(one);
  const listener = vi.fn<() => Promise<void>>(async () => undefined);
  one.documents.observeNewerCopy(listener);
  await fixture.connectAll();
  await fixture.run(15_000);
  expect(listener).toHaveBeenCalledOnce();
  expect(thingsOf(other, one).map(({ id }) => id)).toEqual(["a", "b"]);
});

test.each([0, 5])(
  "replaces a forged copy of the node's document that is %i generations ahead",
  async (ahead) => {
    const { fixture, one, other } = await twoPeers();
    const listener = vi.fn<() => Promise<void>>(async () => undefined);
    one.documents.observeNewerCopy(listener);
    await fixture.end(other);
    const held = guidOf(one) ?? "";
    const forged = guid(generationOf(held) + ahead, epochOf(held));
    const log = `node/${one.id}/${forged}`;
    const document = new SharedDocument();
    document.apply(...(other.disk.logs.get(log) ?? []));
    const write = { collection: "things", id: "x", record: JSON.stringify({ id: "x", n: 1 }) };
    await tamper(other, [
      ...(ahead === 0 ? [] : [{ kind: "drop", log: `node/${one.id}/${held}` } as const]),
      { kind: "append", log, entry: encodeWrites(document, nodeClient(one.id, forged), [write]) },
    ]);
    await fixture.begin(other);
    expect(thingsOf(other, one)).toContainEqual({ id: "x", n: 1 });
    await fixture.connectAll();
    await fixture.run(15_000);
    for (const peer of fixture.peers) expect(thingsOf(peer, one)).toEqual([{ id: "mine", n: 1 }]);
    expect(listener).not.toHaveBeenCalled();
  },
);

test("does not mistake a lagging copy on a slow link for a forged or newer one", async () => {
  const fixture = new Fixture();
  const [one, other] = [await fixture.add("a", { overheadBytes: 100 }), await fixture.add("b")];
  await fixture.connectAll();
  await fixture.run(1000);
  fixture.network.links.change({ latencyMs: 200, lossFraction: 0.1 });
  for (let n = 1; n <= 300; n++) {
    await fixture.finish(putOwn(one, `thing-${n}`, n));
    await fixture.finish(one.documents.own.collection(things).delete(`thing-${n - 1}`));
  }
  fixture.network.links.change({ lossFraction: 0 });
  await fixture.run(40_000);
  expect(generationOf(guidOf(one) ?? "")).toBeGreaterThan(5);
  expect(thingsOf(other, one)).toEqual([{ id: "thing-300", n: 300 }]);
  expect(one.log).toEqual([]);
});

test("a forked mesh document is reported once, until one side has been replaced", async () => {
  const { fixture, one, other } = await twoPeers();
  for (const [n, peer] of [one, other].entries()) {
    await fixture.end(peer);
    const write = { collection: "things", id: "x", record: JSON.stringify({ id: "x", n }) };
    await tamper(peer, [
      { kind: "append", log: "mesh", entry: encodeWrites(new SharedDocument(), 7, [write]) },
    ]);
    await fixture.begin(peer);
  }
  await fixture.connectAll();
  await fixture.run(40_000);
  expect(one.documents.forkedPeers).toEqual([other.id]);
  expect(one.log).toMatchObject([{ level: "error", fields: { node: one.id, peer: other.id } }]);
  fixture.kill(other);
  other.disk.wipe();
  await fixture.begin(other);
  await fixture.connectAll();
  await fixture.run(40_000);
  expect(one.documents.forkedPeers).toEqual([]);
  expect(thingsOf(other)).toEqual([{ id: "x", n: 0 }]);
});
