import { beforeAll, expect, it, vi } from "vitest";
import { defineCollection } from "./collection.ts";
import { MAX_DOCUMENT_BYTES } from "./content/limits.ts";
import { Fixture, type Peer, put, things, thingsOf } from "./testing/documents-fixture.ts";

const COUNT = 141;
const fixture = new Fixture();
let one: Peer;
let other: Peer;

const note = (peer: Peer, id: string, length: number) =>
  peer.documents.mesh.collection(things).put(id, { id, n: 0, note: "x".repeat(length) });

/** A large answer is compressed in real time. */
const untilOtherHas = (count: number) =>
  vi.waitFor(
    async () => {
      await fixture.run(1_000);
      expect(thingsOf(other).length).toBe(count);
    },
    { timeout: 20_000, interval: 5 },
  );

beforeAll(async () => {
  [one, other] = [await fixture.add("a"), await fixture.add("b")];
  await fixture.connectAll();
  await fixture.finish(put(one, "small", 1));
  await fixture.finish(Promise.all(Array.from({ length: COUNT }, (_, n) => note(one, `large${n}`, 60_000))));
  await untilOtherHas(COUNT + 1);
});

it("a full document refuses a new record on every node", async () => {
  for (const peer of [one, other])
    await expect(fixture.finish(put(peer, "new", 1))).rejects.toThrow("The document is full");
});

it("a full document refuses to let a record grow by much", async () => {
  await expect(fixture.finish(note(one, "small", 10_000))).rejects.toThrow("The document is full");
});

it("a full document accepts a replacement that is slightly larger", async () => {
  await expect(fixture.finish(note(one, "small", 500))).resolves.toBeUndefined();
});

it("a full document accepts a new essential record", async () => {
  const stops = defineCollection({ ...things, name: "stops", backup: { part: "stops" }, isEssential: true });
  const stop = one.documents.mesh.collection(stops).put("all", { id: "all", n: 1 });
  await expect(fixture.finish(stop)).resolves.toBeUndefined();
});

it("a full document names the collection that takes its room", () => {
  expect(other.documents.crowding()?.largest[0]?.collection).toBe("things");
});

it("replacing records with smaller ones gives the room back on every node", async () => {
  await fixture.finish(Promise.all(Array.from({ length: 100 }, (_, n) => put(one, `large${n}`, 0))));
  await fixture.finish(put(one, "last", 1));
  await untilOtherHas(COUNT + 2);
  await fixture.finish(note(other, "new", 60_000));
  for (const { documents } of [one, other]) {
    expect(documents.crowding()).toBeUndefined();
    expect(documents.status().meshBytes).toBeLessThan(MAX_DOCUMENT_BYTES / 2);
  }
});
