import type { Labels } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { announcementsCollection, nodesCollection } from "./collections.ts";
import { deleteEntry, entryIn, putEntry } from "./entries.ts";
import { Fixture, type FixturePeer } from "./testing/nodes.fixture.ts";

const SETTLE_MS = 10_000;
const [OTHER, SHED] = ["peer-other", "peer-shed"];
const LAB = { room: "lab" };

async function writeLabels(fixture: Fixture, writer: FixturePeer, labels: Labels): Promise<void> {
  const entries = writer.documents.mesh.collection(nodesCollection);
  await fixture.finish(entries.put(SHED, { ...(entries.get(SHED) ?? expect.fail("No entry")), labels }));
  await fixture.run(SETTLE_MS);
}

async function start() {
  const fixture = new Fixture();
  const other = await fixture.add(OTHER, { name: "other" });
  const shed = await fixture.add(SHED, { name: "shed", firstLabels: LAB });
  await fixture.connectAll();
  await fixture.run(SETTLE_MS);
  const writeEntry = (labels: Labels) => writeLabels(fixture, other, labels);
  async function restart({ disk }: FixturePeer): Promise<FixturePeer> {
    fixture.hub.kill(SHED);
    disk.kill();
    fixture.peers.pop();
    const again = await fixture.add(SHED, { disk });
    await fixture.connectAll();
    await fixture.run(SETTLE_MS);
    return again;
  }
  return { fixture, other, restart, shed, writeEntry };
}

const labelsAt = ({ nodes }: FixturePeer) => nodes.get(SHED).value.labels;

it("a node never acts on labels that another member writes into its entry, and repairs the entry", async () => {
  const { other, shed, writeEntry } = await start();
  const seen: Labels[] = [];
  shed.nodes.observe(() => void seen.push(labelsAt(shed)));
  await writeEntry({ room: "forged" });
  expect(new Set(seen.map(({ room }) => room))).toEqual(new Set(["lab"]));
  expect(labelsAt(other)).toEqual(LAB);
});

it("no node acts on labels that a member writes into the entry of a node that is off", async () => {
  const { fixture, other, writeEntry } = await start();
  fixture.hub.kill(SHED);
  const seen: Labels[] = [];
  other.nodes.observe(() => void seen.push(labelsAt(other)));
  await writeEntry({ room: "forged" });
  expect(new Set(seen.map(({ room }) => room))).toEqual(new Set(["lab"]));
  expect(other.documents.mesh.collection(nodesCollection).get(SHED)?.labels).toEqual(LAB);
});

it("a node that joins later gets the signed entry that a member has deleted", async () => {
  const { fixture, other } = await start();
  fixture.hub.kill(SHED);
  await fixture.finish(other.documents.mesh.transact((transaction) => deleteEntry(transaction, SHED)));
  const late = await fixture.add("peer-late");
  await fixture.connectAll();
  await fixture.run(SETTLE_MS);
  expect(labelsAt(late)).toEqual(LAB);
});

it("a revoked node's name is free, although its entry's deletion arrived before the revocation", async () => {
  const { fixture, other } = await start();
  fixture.hub.kill(SHED);
  await fixture.finish(other.documents.mesh.transact((transaction) => deleteEntry(transaction, SHED)));
  expect(other.names()).toContain("shed");
  fixture.members.revoke(SHED);
  await fixture.run(SETTLE_MS);
  expect(() => other.nodes.requireFreeName("shed")).not.toThrow();
});

it("a node writes back another node's entry ever more slowly if a member keeps deleting it", async () => {
  const { fixture, other } = await start();
  fixture.hub.kill(SHED);
  const entries = other.documents.mesh.collection(nodesCollection);
  let writes = 0;
  for (let second = 0; second < 60; second++) {
    await fixture.finish(other.documents.mesh.transact((transaction) => deleteEntry(transaction, SHED)));
    await fixture.run(1_000);
    if (entries.get(SHED) !== undefined) writes++;
  }
  expect(writes).toBeGreaterThan(1);
  expect(writes).toBeLessThan(10);
});

it("a member cannot bring back an entry that its node has replaced", async () => {
  const { fixture, other, shed } = await start();
  const { mesh } = other.documents;
  const older = await fixture.finish(mesh.transact((transaction) => entryIn(transaction, SHED)));
  await fixture.finish(shed.nodes.describeSelf({ name: "barn", labels: {} }, { correlationId: "restore" }));
  await fixture.run(SETTLE_MS);
  fixture.hub.kill(SHED);
  await fixture.finish(mesh.transact((transaction) => older && putEntry(transaction, older)));
  expect(other.nodes.get(SHED).value.name).toBe("barn");
});

it.each(["manual", "peer"] as const)(
  "an older %s entry of no member does not take a member's name",
  async (kind) => {
    const { fixture, other } = await start();
    const time = "2025-01-01T00:00:00Z";
    const record = { id: "planted-entry", kind, name: "shed", labels: {}, createdAt: time, updatedAt: time };
    await fixture.finish(other.documents.mesh.collection(nodesCollection).put(record.id, record));
    expect(other.nodes.get(SHED).value.name).toBe("shed");
  },
);

it("an older member does not take a name that is certified to another node", async () => {
  const { fixture, other, shed } = await start();
  fixture.members.certify(SHED, "shed");
  const { entries } = other.directory;
  const { record } = entries.get(OTHER) ?? expect.fail("No entry");
  const entry = entries.sign({ record: { ...record, name: "shed", createdAt: "2025-01-01T00:00:00Z" } });
  await fixture.finish(other.documents.mesh.transact((transaction) => putEntry(transaction, entry)));
  await fixture.run(SETTLE_MS);
  expect(shed.names()).toEqual(["shed", "shed-other"]);
  expect(shed.nodes.get(SHED).value.name).toBe("shed");
});

it("an upgraded node takes changes of its entry only until the last node is upgraded", async () => {
  const fixture = new Fixture();
  const outdated = (id: string) => ({ id, addresses: [], apiUrls: [], version: "0.4.0" });
  // What the shed has stored under 0.4.0.
  const old = await fixture.add(SHED);
  await fixture.finish(old.registration.stop());
  for (const id of [SHED, OTHER])
    await fixture.finish(old.documents.mesh.collection(announcementsCollection).put(id, outdated(id)));
  await fixture.run(SETTLE_MS);
  fixture.hub.kill(SHED);
  old.disk.kill();
  fixture.peers.pop();
  const upgraded = await fixture.add(SHED, { disk: old.disk });
  const third = await fixture.add("peer-third");
  await fixture.connectAll();
  await fixture.run(SETTLE_MS);
  await writeLabels(fixture, third, { room: "cellar" });
  const other = await fixture.add(OTHER);
  await fixture.connectAll();
  await fixture.run(SETTLE_MS);
  await writeLabels(fixture, third, { room: "forged" });
  expect([other, upgraded].map(labelsAt)).toEqual([{ room: "cellar" }, { room: "cellar" }]);
});

it("a node can replace its own first name and labels", async () => {
  const { fixture, other, restart, shed } = await start();
  const naming = { name: "barn", displayName: "Old barn", labels: { room: "barn" } };
  await fixture.finish(shed.nodes.describeSelf(naming, { correlationId: "restore" }));
  await restart(shed);
  expect(other.nodes.get(SHED).value).toMatchObject(naming);
});
