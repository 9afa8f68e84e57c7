// Real documents, since their growth comes from the way in which Yjs remembers replaced records.
import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import { Fixture, type Peer, snapshotBytesOf } from "@pi-controller/document/testing";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import * as z from "zod";
import { lineageField } from "./lineage.ts";
import { TestSignatures } from "./testing/index.ts";
import { VersionedCollection } from "./versioned-collection.ts";

const schema = z.object({
  name: z.string(),
  colour: z.string().nullable(),
  version: z.int(),
  signature: z.string(),
  ...lineageField,
});
type Lamp = z.infer<typeof schema>;
const collection = defineCollection({ name: "lamps", backup: { omitted: "transient" }, schema });

interface Edit {
  /** The index of the peer that takes it. */
  readonly at: number;
  readonly name: string;
}

const EDITS_BETWEEN_RESTARTS = 1_000;

/** Every seventh edit is a deletion, and the next one creates the resource again. @returns the larger copy's size in bytes */
async function bytesAfter(count: number, editOf: (index: number) => Edit): Promise<number> {
  const fixture = new Fixture();
  const users = new TestSignatures();
  const signer = users.signer("ada");
  const random = seededRandom(1);
  const { clock } = fixture;

  function open({ documents }: Peer, copy: Map<string, Lamp>) {
    const signatures = { problemOf: async () => undefined, wasAccepted: async () => true };
    const components = { clock, documents, logger: silentLogger, random, signatures, trust: users };
    return new VersionedCollection<Lamp>(
      { ...components, now: () => clock.now() },
      {
        kind: "lamp",
        collection,
        copy: {
          all: () => [...copy.values()],
          get: (name) => copy.get(name),
          put: async (name, lamp) => void copy.set(name, lamp),
        },
        digestOf: ({ colour, name, version }) => hash("sha256", `${name} ${colour} ${version}`),
        keyOf: ({ name }) => name,
        rightsOf: () => [],
        describe: ({ name }) => name,
        isDeletion: ({ colour }) => colour === null,
        removerOf: () => undefined,
        conflicts: { contentOf: ({ colour }) => ({ colour }), pageOf: () => "lamps" },
      },
    );
  }

  const nodes = [await fixture.add("a"), await fixture.add("b")].map((peer) => {
    const copy = new Map<string, Lamp>();
    return { copy, peer, records: open(peer, copy) };
  });
  await fixture.connectAll();
  for (const { records } of nodes) await records.start();

  let previous = 0;
  for (let index = 0; index < count; index++) {
    const { at, name } = editOf(index);
    const node = nodes[at] ?? expect.unreachable();
    // The edits are consecutive: a node has heard of the earlier ones.
    if (at !== previous) await fixture.run(1_000);
    previous = at;
    if (index % EDITS_BETWEEN_RESTARTS === 0) {
      await node.records.stop();
      await fixture.end(node.peer);
      await fixture.begin(node.peer);
      await fixture.connectAll();
      node.records = open(node.peer, node.copy);
      await node.records.start();
    }
    const { records } = node;
    const colour = index % 7 === 0 ? null : `colour ${index}`;
    await records.keep(await records.sign({ name, colour, version: records.newVersion(name) }, signer));
    await Promise.all([records.publish(name), fixture.run(10)]);
  }
  await fixture.run(60_000);

  const [one, other] = nodes;
  expect(one?.copy).toEqual(other?.copy);
  for (const { peer, records } of nodes) {
    expect([await records.conflicts(), peer.log]).toEqual([[], []]);
    await records.stop();
  }
  return Math.max(...nodes.map(({ peer }) => snapshotBytesOf(peer)));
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
