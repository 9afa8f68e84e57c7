// Real documents, since their growth comes from the way in which Yjs remembers replaced records.
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { defineCollection } from "./index.ts";
import { Fixture, type Peer, snapshotBytesOf } from "./testing/documents-fixture.ts";

const schema = z.object({ colour: z.string().nullable(), version: z.int() });
const collection = defineCollection({ name: "lamps", backup: { omitted: "transient" }, schema });
const lampsAt = ({ documents }: Peer) => documents.mesh.collection(collection);

interface Edit {
  /** The index of the peer that takes it. */
  readonly at: number;
  readonly name: string;
}

const EDITS_BETWEEN_RESTARTS = 1_000;

/** Every seventh edit is a deletion, and the next one creates the resource again. @returns the larger copy's size in bytes */
async function bytesAfter(count: number, editOf: (index: number) => Edit): Promise<number> {
  const fixture = new Fixture();
  const peers = [await fixture.add("a"), await fixture.add("b")] as const;
  await fixture.connectAll();

  let previous = 0;
  for (let index = 0; index < count; index++) {
    const { at, name } = editOf(index);
    const peer = peers[at] ?? expect.unreachable();
    // The edits are consecutive: a node has heard of the earlier ones.
    if (at !== previous) await fixture.run(1_000);
    previous = at;
    if (index % EDITS_BETWEEN_RESTARTS === 0) {
      await fixture.end(peer);
      await fixture.begin(peer);
      await fixture.connectAll();
    }
    const colour = index % 7 === 0 ? null : `colour ${index}`;
    await Promise.all([lampsAt(peer).put(name, { colour, version: index }), fixture.run(10)]);
  }
  await fixture.run(60_000);

  expect(lampsAt(peers[0]).all()).toEqual(lampsAt(peers[1]).all());
  expect(peers.flatMap(({ log }) => log)).toEqual([]);
  return Math.max(...peers.map(snapshotBytesOf));
}

describe("the mesh document", { timeout: 900_000 }, () => {
  const takingTurns = (index: number) => Math.floor(index / 500) % 2;

  it("stays below 10 kB after 100,000 edits of one resource", async () => {
    const bytes = await bytesAfter(100_000, (index) => ({ at: takingTurns(index), name: "hall" }));
    expect(bytes).toBeLessThan(10_000);
  });

  // Each of the 100 runs leaves about 250 bytes for each resource, however often it edits that resource.
  it("stays below 100 kB after 100,000 edits that alternate between resources", async () => {
    const bytes = await bytesAfter(100_000, (index) => ({
      at: takingTurns(index),
      name: `lamp-${index % 3}`,
    }));
    expect(bytes).toBeLessThan(100_000);
  });

  // Yjs never merges the tombstones of different peers.
  it("grows by less than 15 bytes for each edit if they alternate between nodes", async () => {
    expect(await bytesAfter(5_000, (index) => ({ at: index % 2, name: "hall" }))).toBeLessThan(15 * 5_000);
  });
});
