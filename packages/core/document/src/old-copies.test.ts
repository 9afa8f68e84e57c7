import { randomInteger, seededRandom } from "@pi-controller/runtime";
import { describe, expect, test } from "vitest";
import { generationOf } from "./names.ts";
import {
  Fixture,
  guidOf,
  type Peer,
  put,
  putOwn,
  type Thing,
  things,
  thingsOf,
} from "./testing/documents-fixture.ts";
import type { DiskSnapshot } from "./testing/simulated-disk.ts";

const putBoth = (peer: Peer, id: string, n: number) => Promise.all([put(peer, id, n), putOwn(peer, id, n)]);
const idsOf = (records: readonly Thing[]) => records.map(({ id }) => id);

/** Starts a peer, and returns the ids in each newer copy that it reports. */
async function start(fixture: Fixture, peer: Peer): Promise<string[][]> {
  await fixture.begin(peer);
  const copies: string[][] = [];
  peer.documents.observeNewerCopy(async (copy) => void copies.push(idsOf(copy.collection(things).all())));
  return copies;
}

/** Connects all peers, and checks that they come to agree on all documents. */
async function settle(fixture: Fixture): Promise<void> {
  await fixture.connectAll();
  await fixture.run(60_000);
  const shownBy = (peer: Peer) => [thingsOf(peer), ...fixture.peers.map((node) => thingsOf(peer, node))];
  for (const peer of fixture.peers) {
    expect(shownBy(peer)).toEqual(shownBy(fixture.peers[0] as Peer));
    expect(peer.documents.forkedPeers).toEqual([]);
  }
}

/**
 * Three stopped peers. `one` has an old copy of its disk. Only `current` has the writes that it has lost.
 *
 * @param restarts whether the lost writes come from a later run than the copy, and so are in another generation
 */
async function oldCopy(
  restarts: boolean,
  lostWrites = (peer: Peer): Promise<unknown> => putBoth(peer, "lost", 1),
) {
  const fixture = new Fixture();
  const [one, current, lagging] = [await fixture.add("a"), await fixture.add("b"), await fixture.add("c")];
  await fixture.finish(Promise.all(fixture.peers.map((peer) => putBoth(peer, "first", 1))));
  await settle(fixture);
  await fixture.end(lagging);
  const copy = one.disk.snapshot();
  if (restarts) {
    await fixture.end(one);
    await fixture.begin(one);
    await fixture.connect(one, current);
  }
  await fixture.finish(lostWrites(one));
  await fixture.run(15_000);
  fixture.kill(one);
  await fixture.end(current);
  one.disk.restore(copy);
  return { fixture, one, current, lagging };
}

describe.each([false, true])("a node on an old copy (lost writes in another generation: %s)", (restarts) => {
  test.each([1, 2, 20])(
    "keeps all mesh records after %i writes while connected only to a lagging node",
    async (times) => {
      const { fixture, one, current, lagging } = await oldCopy(restarts);
      await fixture.begin(one);
      await fixture.begin(lagging);
      await fixture.connect(one, lagging);
      for (let n = 1; n <= times; n++) await fixture.finish(putBoth(one, "new", n));
      await fixture.begin(current);
      await settle(fixture);
      expect(idsOf(thingsOf(current))).toEqual(["first", "lost", "new"]);
      expect(idsOf(thingsOf(current, one))).toEqual(["first", "new"]);
    },
  );

  test("reports the newer copy once, and replaces it with the card's content", async () => {
    const { fixture, one, current, lagging } = await oldCopy(restarts);
    const copies = await start(fixture, one);
    for (const peer of [current, lagging]) await fixture.begin(peer);
    await settle(fixture);
    expect(copies).toEqual([["first", "lost"]]);
    expect(idsOf(thingsOf(current, one))).toEqual(["first"]);
    await fixture.end(one);
    const later = await start(fixture, one);
    await settle(fixture);
    expect(later).toEqual([]);
  });

  test("notices a copy that differs only by a deletion", async () => {
    const remove = (peer: Peer) => peer.documents.own.collection(things).delete("first");
    const { fixture, one, current } = await oldCopy(restarts, remove);
    const copies = await start(fixture, one);
    await fixture.begin(current);
    await fixture.connect(one, current);
    await fixture.finish(one.documents.synced);
    expect(copies).toEqual([[]]);
  });

  test("notices the newer copy after several restarts without a connection", async () => {
    const { fixture, one, current, lagging } = await oldCopy(restarts);
    for (let run = 0; run < 4; run++) {
      await fixture.begin(one);
      await fixture.finish(putOwn(one, "new", run));
      fixture.kill(one);
    }
    const copies = await start(fixture, one);
    for (const peer of [current, lagging]) await fixture.begin(peer);
    await fixture.connect(one, current);
    await fixture.run(1000);
    await settle(fixture);
    expect(copies).toEqual([["first", "lost"]]);
    expect(idsOf(thingsOf(current, one))).toEqual(["first", "new"]);
  });

  test("leaves the newer copy in place until a listener has accepted it", async () => {
    const { fixture, one, current } = await oldCopy(restarts);
    await fixture.begin(one);
    let calls = 0;
    let isFailing = true;
    one.documents.observeNewerCopy(async () => {
      calls++;
      if (isFailing) throw new Error("on purpose");
    });
    await fixture.finish(putOwn(one, "new", 1));
    await fixture.begin(current);
    await fixture.connect(one, current);
    await fixture.run(30_000);
    expect(calls).toBeGreaterThan(1);
    expect(one.documents.syncedPeers.size).toBe(0);
    expect(idsOf(thingsOf(current, one))).toEqual(["first", "lost"]);
    isFailing = false;
    await fixture.run(15_000);
    expect([...one.documents.syncedPeers]).toEqual([current.id]);
    expect(idsOf(thingsOf(current, one))).toEqual(["first", "new"]);
  });

  test("can stop while a listener is still running", async () => {
    const { fixture, one, current } = await oldCopy(restarts);
    await fixture.begin(one);
    one.documents.observeNewerCopy(() => new Promise(() => undefined));
    await fixture.begin(current);
    await fixture.connect(one, current);
    await fixture.run(1000);
    await fixture.end(one);
    expect(one.documents.syncedPeers.size).toBe(0);
  });
});

test("a returning node keeps a lost generation whose number was reused, until its owner has seen it", async () => {
  const { fixture, one, current, lagging } = await oldCopy(true);
  const copies = await start(fixture, one);
  await fixture.begin(lagging);
  await fixture.connect(one, lagging);
  await fixture.finish(putOwn(one, "new", 1));
  await fixture.begin(current);
  expect(generationOf(guidOf(one) ?? "")).toBe(generationOf(guidOf(current, one) ?? ""));
  await fixture.connect(current, lagging);
  await fixture.run(1000);
  await settle(fixture);
  expect(copies).toEqual([["first", "lost"]]);
  expect(idsOf(thingsOf(current, one))).toEqual(["first", "new"]);
});

test("a founder's image from before its first connection counts as an old copy, not an empty store", async () => {
  const fixture = new Fixture();
  const one = await fixture.add("a", {}, { isAlone: () => true });
  await putOwn(one, "first", 1);
  const copy = one.disk.snapshot();
  const other = await fixture.add("b");
  await putOwn(one, "lost", 1);
  await settle(fixture);
  fixture.kill(one);
  one.disk.restore(copy);
  const copies = await start(fixture, one);
  await settle(fixture);
  expect(copies).toEqual([["first", "lost"]]);
  expect(idsOf(thingsOf(other, one))).toEqual(["first"]);
});

describe("a node with an empty store", () => {
  test.each([false, true])(
    "restores its records from others, except those written since (restart: %s)",
    async (restarts) => {
      const lostWrites = (peer: Peer) => Promise.all(["kept", "changed"].map((id) => putOwn(peer, id, 1)));
      const { fixture, one, current, lagging } = await oldCopy(true, lostWrites);
      one.disk.wipe();
      let copies = await start(fixture, one);
      await fixture.finish(putOwn(one, "changed", 2));
      if (restarts) {
        fixture.kill(one);
        copies = await start(fixture, one);
      }
      await fixture.finish(putOwn(one, "first", 2));
      await fixture.finish(one.documents.own.collection(things).delete("first"));
      for (const peer of [current, lagging]) await fixture.begin(peer);
      await fixture.connect(one, current);
      await fixture.run(1000);
      await settle(fixture);
      expect(thingsOf(current, one)).toEqual([
        { id: "changed", n: 2 },
        { id: "kept", n: 1 },
      ]);
      expect(copies).toEqual([]);
    },
  );

  test("switches to a newer copy after it has restored from a stale one", async () => {
    const { fixture, one, current, lagging } = await oldCopy(true, async (peer) => {
      await putOwn(peer, "lost", 1);
      await peer.documents.own.collection(things).delete("first");
    });
    one.disk.wipe();
    for (const peer of [one, lagging]) await fixture.begin(peer);
    await fixture.connect(one, lagging);
    await fixture.finish(one.documents.synced);
    expect(idsOf(thingsOf(one, one))).toEqual(["first"]);
    await fixture.finish(putOwn(one, "new", 1));
    await fixture.begin(current);
    await settle(fixture);
    expect(idsOf(thingsOf(current, one))).toEqual(["lost", "new"]);
  });
});

describe("peers that are stopped and killed at random", () => {
  const seeds = process.env["SEED"] === undefined ? [1, 2, 3, 4, 5, 6] : [Number(process.env["SEED"])];

  /** @returns the newer copies that were reported */
  async function run(seed: number, losesWrites: boolean): Promise<string[][]> {
    const fixture = new Fixture(seed);
    const random = seededRandom(seed);
    for (const name of ["a", "b", "c"]) await fixture.add(name, { overheadBytes: 100 });
    const { peers } = fixture;
    await settle(fixture);
    const snapshots = new Map(peers.map((peer) => [peer, peer.disk.snapshot()]));
    const away = new Set<Peer>();
    const reports: string[][][] = [];
    for (let step = 0; step < 150; step++) {
      const peer = peers[randomInteger(random, peers.length)] as Peer;
      const action = randomInteger(random, 8);
      const id = `r${randomInteger(random, 6)}`;
      if (away.delete(peer)) {
        reports.push(await start(fixture, peer));
      } else if (action <= 1) {
        away.add(peer);
        fixture.kill(peer);
        if (action === 0 && losesWrites) peer.disk.restore(snapshots.get(peer) as DiskSnapshot);
      } else if (action === 2) {
        for (const other of peers) if (other !== peer && !away.has(other)) await fixture.connect(peer, other);
      } else if (action === 3) {
        snapshots.set(peer, peer.disk.snapshot());
      } else if (action === 4) {
        await fixture.finish(peer.documents.own.collection(things).delete(id));
      } else {
        await fixture.finish(putBoth(peer, id, step));
      }
      await fixture.run(randomInteger(random, 1000));
    }
    for (const peer of away) reports.push(await start(fixture, peer));
    await settle(fixture);
    return reports.flat();
  }

  test.each(seeds)("converge even if disks are rolled back (SEED=%i)", async (seed) => {
    await run(seed, true);
  });

  test.each(seeds)("report no newer copy if no disk loses data (SEED=%i)", async (seed) => {
    expect(await run(seed, false)).toEqual([]);
  });
});
