import { AddressBook } from "@pi-controller/mesh";
import { silentLogger } from "@pi-controller/runtime";
import { describe, expect, test } from "vitest";
import * as Y from "yjs";
import { meshClient } from "./names.ts";
import type { LogChange } from "./store/store.ts";
import { encodeFrame, UPDATE_TOPIC } from "./sync/messages.ts";
import { authorsOf, Fixture, type Peer, put, putOwn, things, thingsOf } from "./testing/documents-fixture.ts";
import type { SimulatedDisk } from "./testing/simulated-disk.ts";
import { SimulatedStore } from "./testing/simulated-store.ts";

/** Modifies a disk directly, bypassing the peer. */
async function interfere(disk: SimulatedDisk, changes: readonly LogChange[]): Promise<void> {
  const store = new SimulatedStore({ disk });
  await store.open();
  await store.write(changes);
  await store.close();
}

describe("a full disk", () => {
  test("rejects writes but serves reads until there is space again", async () => {
    const fixture = new Fixture();
    const [one, other] = [await fixture.add("a"), await fixture.add("b")];
    await fixture.connectAll();
    await fixture.finish(Promise.all([put(one, "x", 1), putOwn(one, "mine", 1)]));
    await fixture.run(1000);
    one.disk.isFull = true;
    await expect(fixture.finish(put(one, "x", 2))).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    await expect(fixture.finish(putOwn(one, "mine", 2))).rejects.toMatchObject({
      code: "RESOURCE_EXHAUSTED",
    });
    await fixture.finish(put(other, "y", 1));
    await fixture.run(30_000);
    expect(one.documents.status().refusal).toContain("full");
    expect(thingsOf(one)).toEqual([{ id: "x", n: 1 }]);
    expect(thingsOf(other)).toEqual([
      { id: "x", n: 1 },
      { id: "y", n: 1 },
    ]);
    expect(thingsOf(other, one)).toEqual([{ id: "mine", n: 1 }]);
    one.disk.isFull = false;
    await fixture.finish(put(one, "x", 3));
    await fixture.run(30_000);
    expect(one.documents.status().refusal).toBeNull();
    expect(thingsOf(one)).toEqual([
      { id: "x", n: 3 },
      { id: "y", n: 1 },
    ]);
    expect(thingsOf(other)).toEqual(thingsOf(one));
    expect(one.log.filter(({ level }) => level === "error")).toHaveLength(1);
  });
});

describe("restarts", () => {
  test("preserve all documents, even when every peer restarts at once", async () => {
    const fixture = new Fixture();
    const peers = [await fixture.add("a"), await fixture.add("b")];
    await fixture.connectAll();
    for (const peer of peers) await fixture.finish(putOwn(peer, "mine", 1));
    await fixture.finish(put(peers[0] as Peer, "x", 1));
    await fixture.run(1000);
    for (const peer of peers) await fixture.end(peer);
    for (const peer of peers) {
      await fixture.begin(peer);
      expect(thingsOf(peer)).toEqual([{ id: "x", n: 1 }]);
      for (const node of peers) expect(thingsOf(peer, node)).toEqual([{ id: "mine", n: 1 }]);
    }
  });

  test("of a lone node add no author to the mesh document, and no bytes to its own", async () => {
    const fixture = new Fixture();
    const peer = await fixture.add("a");
    const sizes: number[] = [];
    for (let round = 0; round < 1000; round++) {
      await fixture.end(peer);
      await fixture.begin(peer);
      await putOwn(peer, "mine", round);
      sizes.push(peer.documents.status().nodeBytes);
    }
    expect(authorsOf(peer)).toBe(1);
    // A generation's client id may happen to take a byte less.
    expect(Math.max(...sizes.slice(500))).toBe(Math.max(...sizes.slice(0, 500)));
    expect(thingsOf(peer, peer)).toEqual([{ id: "mine", n: 999 }]);
  });
});

describe("a log", () => {
  test("is compacted, so that its length does not grow with the number of writes", async () => {
    const fixture = new Fixture();
    const [one, other] = [await fixture.add("a"), await fixture.add("b")];
    await fixture.connectAll();
    for (let n = 0; n < 2500; n++) {
      const writing = put(one, `r${n % 10}`, n);
      if (n % 50 === 0) await fixture.finish(writing);
      else await writing;
    }
    await fixture.run(20_000);
    for (const peer of [one, other]) {
      expect(peer.disk.logs.get("mesh")?.length).toBeLessThanOrEqual(1001);
      expect(thingsOf(peer).map(({ n }) => n)).toEqual(Array.from({ length: 10 }, (_, id) => 2490 + id));
      await fixture.end(peer);
      await fixture.begin(peer);
      expect(thingsOf(peer)).toHaveLength(10);
    }
  });
});

describe("a lost disk", () => {
  test("is restored from other nodes before the first write, with --recover", async () => {
    const fixture = new Fixture();
    const [one, other] = [await fixture.add("a"), await fixture.add("b")];
    await fixture.connectAll();
    await fixture.finish(Promise.all([put(one, "x", 1), putOwn(one, "mine", 1)]));
    await fixture.run(1000);
    fixture.kill(one);
    const entries = one.disk.logs.get("mesh")?.length ?? 0;
    await interfere(one.disk, [{ kind: "append", log: "mesh", entry: new Uint8Array([1, 2, 3]) }]);
    await expect(fixture.begin(one)).rejects.toMatchObject({
      code: "DATA_LOSS",
      message: expect.stringContaining("--recover"),
    });
    fixture.kill(one);
    await fixture.begin(one, { recover: true });
    expect([...one.disk.asides.keys()]).toEqual([expect.stringMatching(/^damaged-2026-01-01T/)]);
    expect(one.disk.asides.values().next().value?.get("mesh")).toHaveLength(entries + 1);
    expect([one.documents.wasLost, other.documents.wasLost]).toEqual([true, true]);
    const writing = putOwn(one, "new", 2);
    await fixture.connectAll();
    await fixture.finish(writing);
    await fixture.run(15_000);
    const expected = [
      { id: "mine", n: 1 },
      { id: "new", n: 2 },
    ];
    expect(thingsOf(one)).toEqual([{ id: "x", n: 1 }]);
    expect(thingsOf(one, one)).toEqual(expected);
    expect(thingsOf(other, one)).toEqual(expected);
    fixture.kill(one);
    await fixture.begin(one);
    expect(one.documents.wasLost).toBe(false);
  });

  test("does not block writes forever if no other node is reachable", async () => {
    const fixture = new Fixture();
    const peer = await fixture.add("a");
    await put(peer, "x", 1);
    fixture.kill(peer);
    await interfere(peer.disk, [{ kind: "drop", log: "storage" }]);
    await expect(fixture.begin(peer)).rejects.toMatchObject({ code: "DATA_LOSS" });
    fixture.kill(peer);
    await fixture.begin(peer, { recover: true, recoveryMs: 5000 });
    await fixture.finish(put(peer, "y", 1));
    expect(thingsOf(peer)).toEqual([{ id: "y", n: 1 }]);
  });
});

describe("a node's own document", () => {
  test("is replaced when tombstones outweigh its content, which keeps it small", async () => {
    const fixture = new Fixture();
    const [one, other] = [await fixture.add("a"), await fixture.add("b")];
    await fixture.connectAll();
    const changes: string[] = [];
    other.documents
      .node(one.id)
      .collection(things)
      .observe((heard) => changes.push(...heard.map(({ id, value }) => `${id}=${value?.n}`)));
    for (let n = 0; n < 2000; n++) {
      const id = `r${n % 20}`;
      await fixture.finish(
        n % 3 === 0 ? one.documents.own.collection(things).delete(id) : putOwn(one, id, n),
      );
    }
    await fixture.run(15_000);
    expect(one.documents.status().nodeBytes).toBeLessThan(10_000);
    expect(one.documents.status().meshBytes).toBeLessThan(40_000);
    expect(thingsOf(other, one)).toEqual(thingsOf(one, one));
    expect(thingsOf(one, one).length).toBeGreaterThan(10);
    expect([...other.disk.logs.keys()].filter((log) => log.includes(one.id))).toHaveLength(1);
    expect([...one.disk.logs.keys()].filter((log) => log.includes(one.id))).toHaveLength(1);
    // Replacing a document does not by itself count as a change of any record.
    expect(changes.length).toBeLessThanOrEqual(2000);
    expect(changes.at(-1)).toBe("r19=1999");
  });
});

describe("invalid document messages", () => {
  test("are skipped without changing any document", async () => {
    const fixture = new Fixture();
    const peer = await fixture.add("a");
    await put(peer, "x", 1);
    const stranger = fixture.network.createPeer("node-stranger", {
      addressBook: new AddressBook(),
      logger: silentLogger,
    });
    await stranger.network.start(new AbortController().signal);
    await fixture.finish(stranger.network.dial({ addresses: [fixture.network.addressOf(peer.id)] }, 1000));
    const epoch = "0123456789abcdef";
    const doc = new Y.Doc();
    doc.clientID = meshClient("node-stranger", epoch);
    doc.getMap("things").set("evil", new Y.Map());
    const nested = Y.encodeStateAsUpdate(doc);
    const foreign = new Y.Doc();
    foreign.getMap("things").set("x", { id: "x", n: 666 });
    const update = Y.encodeStateAsUpdate(foreign);
    const payloads = [
      new Uint8Array(),
      new Uint8Array([255, 255, 255, 255, 1]),
      Buffer.from("hello, this is no frame"),
      encodeFrame({ kind: "mesh", epoch }, [update]),
      encodeFrame({ kind: "mesh", epoch }, [nested]),
      encodeFrame({ kind: "mesh", epoch }, [new Uint8Array(1000).fill(255)]),
      encodeFrame({ kind: "mesh", epoch: "__proto__" }, [update]),
      encodeFrame({ kind: "node", guid: `${epoch}-1` }, [update]),
      encodeFrame({ kind: "node", guid: "constructor" }, [update]),
      encodeFrame({ kind: "mesh", epoch }, []),
      encodeFrame([1, 2], [update, update]),
    ];
    for (const payload of payloads) {
      await stranger.gossip.publish(UPDATE_TOPIC, payload);
      await fixture.run(5000);
      for (const method of ["document.sync"]) {
        const asking = stranger.network.request(peer.id, method, payload, { timeoutMs: 1000 });
        await expect(fixture.finish(asking)).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
      }
    }
    expect(thingsOf(peer)).toEqual([{ id: "x", n: 1 }]);
    expect(peer.documents.status().documents).toBe(1);
    expect(peer.log.filter(({ message }) => message.includes("Skipped"))).toHaveLength(1);
    await fixture.finish(put(peer, "x", 2));
    expect(thingsOf(peer)).toEqual([{ id: "x", n: 2 }]);
  });
});
