import { expect, test } from "vitest";
import { Fixture, type Peer, things, thingsOf } from "./testing/documents-fixture.ts";

/** Peers whose card was put back to an old copy, and that wrote alone before they met anybody. */

const OPTIONS = { overheadBytes: 100 };
const put = (peer: Peer, id: string, n: number) => peer.documents.mesh.collection(things).put(id, { id, n });
const putOwn = (peer: Peer, id: string, n: number) =>
  peer.documents.own.collection(things).put(id, { id, n });
const inOrder = (peer: Peer, node?: Peer) =>
  [...thingsOf(peer, node)].sort((one, other) => (one.id < other.id ? -1 : 1));
const generationOf = (peer: Peer) =>
  Number(
    [...peer.disk.logs.keys()]
      .find((log) => log.startsWith(`node/${peer.id}`))
      ?.split("-")
      .at(-1),
  );

/**
 * Two peers, connected, of which the first wrote so many times into its own document since the copy was made, and is
 * stopped with the copy in its place.
 */
async function setBack(times: number) {
  const fixture = new Fixture();
  const [one, other] = [await fixture.add("a", OPTIONS), await fixture.add("b")];
  await fixture.connectAll();
  await fixture.finish(Promise.all([put(one, "x", 1), putOwn(one, "mine", 1)]));
  await fixture.finish(putOwn(other, "theirs", 1));
  await fixture.run(1000);
  const copy = one.disk.snapshot();
  await fixture.finish(putOwn(one, "kept", 1));
  for (let n = 2; n < times; n++) await fixture.finish(putOwn(one, n % 2 === 0 ? "mine" : "y", n));
  await fixture.run(15_000);
  fixture.kill(one);
  const generation = generationOf(one);
  one.disk.restore(copy);
  return { fixture, one, other, generation };
}

async function meet(fixture: Fixture, one: Peer, other: Peer): Promise<void> {
  await fixture.connectAll();
  await fixture.run(40_000);
  expect(inOrder(one)).toEqual(inOrder(other));
  expect(inOrder(one, one)).toEqual(inOrder(other, one));
}

test.each([10, 100, 400, 1000])(
  "what was lost comes back, newer values too, when it wrote %i times alone, in as many generations as that takes",
  async (times) => {
    const { fixture, one, other, generation } = await setBack(400);
    expect(generation).toBeGreaterThan(10);
    await fixture.begin(one, OPTIONS);
    for (let n = 0; n < times; n++) await fixture.finish(putOwn(one, n % 2 === 0 ? "z" : "w", n));
    if (times >= 100) expect(generationOf(one)).toBeGreaterThan(1);
    await meet(fixture, one, other);
    expect(inOrder(one, one)).toEqual([
      { id: "kept", n: 1 },
      { id: "mine", n: 398 },
      { id: "w", n: times - 1 },
      { id: "y", n: 399 },
      { id: "z", n: times - 2 },
    ]);
  },
);

test.each([2, 6, 12])(
  "what was lost comes back when it was restarted after it had written %i times alone, and what it wrote then stays",
  async (times) => {
    const { fixture, one, other } = await setBack(8);
    await fixture.begin(one, OPTIONS);
    for (let n = 0; n < times; n++) {
      await fixture.finish(Promise.all([putOwn(one, "z", n), put(one, "q", n)]));
    }
    await fixture.end(one);
    await fixture.begin(one, OPTIONS);
    fixture.kill(one);
    await fixture.begin(one, OPTIONS);
    await meet(fixture, one, other);
    expect(inOrder(one, one)).toEqual([
      { id: "kept", n: 1 },
      { id: "mine", n: 6 },
      { id: "y", n: 7 },
      { id: "z", n: times - 1 },
    ]);
    expect(inOrder(one)).toEqual([
      { id: "q", n: times - 1 },
      { id: "x", n: 1 },
    ]);
  },
);

test("what was checked once is not doubted at the next start", async () => {
  const { fixture, one, other } = await setBack(8);
  await fixture.begin(one, OPTIONS);
  await fixture.finish(put(one, "q", 1));
  await meet(fixture, one, other);
  const storage = () => Buffer.concat([...(one.disk.logs.get("storage") ?? [])]).toString();
  const checked = storage();
  expect(checked).not.toContain("unchecked");
  await fixture.end(one);
  await fixture.finish(put(other, "q", 2));
  await fixture.begin(one, OPTIONS);
  await meet(fixture, one, other);
  expect(inOrder(one)).toContainEqual({ id: "q", n: 2 });
  expect(storage()).toBe(checked);
});

test.each([1, 2, 3, 4, 5, 6])(
  "a peer that has lost its store and wrote before it met anybody has its own document back, with SEED=%i",
  async (seed) => {
    const fixture = new Fixture(seed);
    const [one, other] = [await fixture.add("a"), await fixture.add("b")];
    await fixture.connectAll();
    await fixture.finish(Promise.all([put(one, "x", 1), putOwn(one, "mine", 1), putOwn(one, "kept", 1)]));
    await fixture.run(15_000);
    fixture.kill(one);
    const { files } = one.disk.snapshot();
    one.disk.wipe();
    one.disk.restore({ content: one.disk.snapshot().content, files });
    await fixture.begin(one);
    fixture.kill(one);
    await fixture.begin(one);
    await fixture.finish(Promise.all([put(one, "y", 1), putOwn(one, "mine", 2)]));
    if (seed % 2 === 0) {
      await fixture.end(one);
      await fixture.begin(one);
    }
    await meet(fixture, one, other);
    expect(inOrder(one, one)).toEqual([
      { id: "kept", n: 1 },
      { id: "mine", n: 2 },
    ]);
    expect(inOrder(one)).toHaveLength(2);
  },
);

test.each([1, 2, 3, 4])(
  "compaction during an exchange is not mistaken for a rollback (seed %i)",
  async (seed) => {
    const fixture = new Fixture(seed);
    const [one, other] = [await fixture.add("a", OPTIONS), await fixture.add("b")];
    await fixture.connectAll();
    await fixture.run(1000);
    // On a slow, lossy link, the other peer lags behind, and a fetch often spans two generations.
    fixture.network.links.change({ latencyMs: 200, lossFraction: 0.1 });
    const own = one.documents.own.collection(things);
    const writes = 600;
    for (let n = 1; n <= writes; n++) {
      await fixture.finish(putOwn(one, `thing-${n}`, n));
      await fixture.finish(own.delete(`thing-${n - 1}`));
    }
    fixture.network.links.change({ lossFraction: 0 });
    await meet(fixture, one, other);
    expect(generationOf(one)).toBeGreaterThan(10);
    expect(inOrder(one, one)).toEqual([{ id: `thing-${writes}`, n: writes }]);
    expect(one.log).toEqual([]);
  },
);

/** Like `setBack`, with 40 records in the copy. `lostWrites` runs after the copy was made. */
async function rollBack(lostWrites: (peer: Peer) => Promise<unknown>) {
  const fixture = new Fixture();
  const [one, other] = [await fixture.add("a", OPTIONS), await fixture.add("b")];
  await fixture.connectAll();
  const ids = Array.from({ length: 40 }, (_, n) => `old-${n}`);
  await fixture.finish(Promise.all([putOwn(other, "theirs", 1), ...ids.map((id) => putOwn(one, id, 1))]));
  await fixture.run(15_000);
  const copy = one.disk.snapshot();
  await fixture.finish(lostWrites(one));
  await fixture.run(15_000);
  fixture.kill(one);
  one.disk.restore(copy);
  await fixture.begin(one, OPTIONS);
  const deleteAndCompact = async () => {
    const before = generationOf(one);
    for (const id of ids) await fixture.finish(one.documents.own.collection(things).delete(id));
    expect(generationOf(one)).toBeGreaterThan(before);
  };
  return { fixture, one, other, deleteAndCompact };
}

test("recovering the mesh document keeps the deletions in the node's own document", async () => {
  const { fixture, one, other, deleteAndCompact } = await rollBack((peer) => put(peer, "lost", 1));
  await fixture.finish(putOwn(one, "new", 1));
  await deleteAndCompact();
  await meet(fixture, one, other);
  expect(inOrder(one)).toEqual([{ id: "lost", n: 1 }]);
  expect(inOrder(one, one)).toEqual([{ id: "new", n: 1 }]);
});

test.each([false, true])(
  "recovers lost writes after only deleting records (restart: %s)",
  async (restarts) => {
    const { fixture, one, other, deleteAndCompact } = await rollBack((peer) => putOwn(peer, "lost", 1));
    await deleteAndCompact();
    if (restarts) {
      await fixture.end(one);
      await fixture.begin(one, OPTIONS);
    }
    await meet(fixture, one, other);
    expect(inOrder(one, one)).toEqual([{ id: "lost", n: 1 }]);
  },
);

test.each([0, 500, 1000, 1500, 2000, 2500, 3000, 3500])(
  "recovers lost writes when it writes %i ms into a slow first exchange",
  async (delayMs) => {
    const putBoth = (peer: Peer, id: string) => Promise.all([put(peer, id, 1), putOwn(peer, id, 1)]);
    const { fixture, one, other } = await rollBack((peer) => putBoth(peer, "lost"));
    await fixture.run(5000);
    await fixture.connectAll();
    fixture.network.links.change({ latencyMs: 400 });
    await fixture.run(delayMs);
    await fixture.finish(putBoth(one, "new"));
    await meet(fixture, one, other);
    const expected = [
      { id: "lost", n: 1 },
      { id: "new", n: 1 },
    ];
    expect(inOrder(one)).toEqual(expected);
    expect(inOrder(one, one).slice(0, 2)).toEqual(expected);
  },
);

/** `one` loses writes that only `current` has, and then meets a peer that missed them. */
async function meetLaggingPeer(lostWrites: (peer: Peer) => Promise<unknown>) {
  const fixture = new Fixture();
  const one = await fixture.add("a", OPTIONS);
  const [current, lagging] = [await fixture.add("b"), await fixture.add("c")];
  await fixture.connectAll();
  await fixture.finish(Promise.all(fixture.peers.map((peer) => putOwn(peer, "first", 1))));
  await fixture.run(15_000);
  await fixture.end(lagging);
  // Restart, so that the lost writes and the later ones lead to compactions at the same points.
  await fixture.end(one);
  await fixture.begin(one, OPTIONS);
  await fixture.connect(one, current);
  const copy = one.disk.snapshot();
  await fixture.finish(lostWrites(one));
  await fixture.run(15_000);
  fixture.kill(one);
  one.disk.restore(copy);
  await fixture.begin(one, OPTIONS);
  await fixture.begin(lagging);
  await fixture.connect(one, lagging);
  return { fixture, one, current, lagging };
}

test.each(["lost", "other"])(
  "converges when its first contact missed a lost write, whose clock it reuses for the record %s",
  async (id) => {
    const { fixture, one, current } = await meetLaggingPeer((peer) => putOwn(peer, "lost", 1));
    await fixture.finish(putOwn(one, id, 2));
    await fixture.run(15_000);
    await meet(fixture, one, current);
    for (const peer of fixture.peers) {
      expect(inOrder(peer, one)).toEqual([
        { id: "first", n: 1 },
        { id, n: 2 },
      ]);
    }
  },
);

test("converges when its first contact missed a lost generation, whose number it reuses", async () => {
  const countFrom = async (peer: Peer, first: number) => {
    for (let n = first; n < first + 100; n++) await putOwn(peer, n % 2 === 0 ? "even" : "odd", n);
  };
  const { fixture, one, current } = await meetLaggingPeer((peer) => countFrom(peer, 1000));
  await fixture.finish(countFrom(one, 2000));
  await fixture.run(15_000);
  expect(generationOf(one)).toBeGreaterThan(1);
  await meet(fixture, one, current);
  expect(inOrder(current, one)).toContainEqual({ id: "odd", n: 2099 });
});

test("keeps its generation after a restart that lost nothing", async () => {
  const { fixture, one, other } = await rollBack(async () => undefined);
  const generation = generationOf(one);
  await fixture.finish(putOwn(one, "new", 1));
  await meet(fixture, one, other);
  expect(generationOf(one)).toBe(generation);
  expect(one.log).toEqual([]);
});

test.each(["stays", "restarts", "is gone"])(
  "merges a forked mesh document when the author that reused a clock %s",
  async (fate) => {
    const { fixture, one, current, lagging } = await meetLaggingPeer((peer) => put(peer, "lost", 1));
    await fixture.finish(put(one, "new", 2));
    await fixture.run(15_000);
    if (fate !== "stays") await fixture.end(one);
    if (fate === "restarts") await fixture.begin(one, OPTIONS);
    const running = fate === "is gone" ? [current, lagging] : fixture.peers;
    await (fate === "is gone" ? fixture.connect(current, lagging) : fixture.connectAll());
    await fixture.run(5000);
    for (const peer of running) {
      expect(inOrder(peer)).toEqual([
        { id: "lost", n: 1 },
        { id: "new", n: 2 },
      ]);
    }

    await fixture.finish(put(current, "lost", 3));
    await fixture.finish(lagging.documents.mesh.collection(things).delete("new"));
    await fixture.run(15_000);
    fixture.kill(current);
    await fixture.begin(current);
    for (const peer of running) expect(inOrder(peer)).toEqual([{ id: "lost", n: 3 }]);
  },
);

test("merging a fork does not roll the node's own document back to a lost generation", async () => {
  const { fixture, one, current, lagging } = await meetLaggingPeer(async (peer) => {
    for (let n = 0; generationOf(peer) === 1; n++) await putOwn(peer, n % 2 === 0 ? "even" : "odd", n);
  });
  // This reuses the clock of the lost generation's announcement.
  await fixture.finish(put(one, "new", 1));
  await fixture.finish(putOwn(one, "first", 2));
  await fixture.run(15_000);
  await fixture.end(one);
  await fixture.connect(current, lagging);
  await fixture.run(30_000);
  await fixture.begin(one, OPTIONS);
  await meet(fixture, one, current);
  for (const peer of fixture.peers) expect(inOrder(peer, one)).toEqual([{ id: "first", n: 2 }]);
});
