import type { Labels } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { announcementsCollection, nodesCollection } from "./collections.ts";
import { Fixture, type FixturePeer } from "./testing/nodes.fixture.ts";

const SETTLE_MS = 10_000;
const [OTHER, SHED] = ["peer-other", "peer-shed"];
const LAB = { room: "lab" };

async function start() {
  const fixture = new Fixture();
  const other = await fixture.add(OTHER, { name: "other" });
  const shed = await fixture.add(SHED, { name: "shed", firstLabels: LAB });
  await fixture.connectAll();
  await fixture.run(SETTLE_MS);
  async function writeEntry(labels: Labels): Promise<void> {
    const entries = other.documents.mesh.collection(nodesCollection);
    const entry = entries.get(SHED);
    if (entry !== undefined) await fixture.finish(entries.put(SHED, { ...entry, labels }));
    await fixture.run(SETTLE_MS);
  }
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

it("a node repairs an entry that was changed while it was off", async () => {
  const { fixture, other, restart, shed, writeEntry } = await start();
  fixture.hub.kill(SHED);
  await writeEntry({ room: "forged" });
  await restart(shed);
  expect(labelsAt(other)).toEqual(LAB);
});

it("an upgraded node takes changes of its entry only until the last node is upgraded", async () => {
  const { fixture, other, restart, shed, writeEntry } = await start();
  const announcements = other.documents.mesh.collection(announcementsCollection);
  const late = { id: "peer-late", addresses: [], apiUrls: [], version: "0.4.0" };
  await fixture.finish(announcements.put(late.id, late));
  await fixture.run(SETTLE_MS);
  fixture.loseOwnEntry(shed);
  const upgraded = await restart(shed);
  await writeEntry({ room: "cellar" });
  await fixture.finish(announcements.put(late.id, { ...late, protocol: announcements.get(OTHER)?.protocol }));
  await fixture.run(SETTLE_MS);
  await writeEntry({ room: "forged" });
  expect([other, upgraded].map(labelsAt)).toEqual([{ room: "cellar" }, { room: "cellar" }]);
});

it("a node can replace its own first name and labels", async () => {
  const { fixture, other, restart, shed } = await start();
  const naming = { name: "barn", displayName: "Old barn", labels: { room: "barn" } };
  await fixture.finish(shed.nodes.describeSelf(naming, { correlationId: "restore" }));
  await restart(shed);
  expect(other.nodes.get(SHED).value).toMatchObject(naming);
});
