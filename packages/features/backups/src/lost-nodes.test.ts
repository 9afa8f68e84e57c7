import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { storeBackupFile } from "./backup-maker.ts";
import { contentOf } from "./format/mesh-content.ts";
import { prepareLostNodes } from "./lost-files.ts";
import { BACKUPS, RESERVATION, restoredMesh, SHED } from "./lost-nodes.fixture.ts";
import { type LostNodeRecord, lostNodesCollection } from "./records.ts";
import { withLostNodes } from "./restoring/unrestored.ts";

const ATTIC = { id: sampleNodeId(8), name: "attic", labels: {}, model: null };
const DEVICES = [
  { node: SHED.id, name: "lamp" },
  { node: SHED.id, name: "pump" },
  { node: ATTIC.id, name: "fan" },
];

/** A restored mesh whose founder has listed shed and attic as lost. The node `pi` takes over. */
async function restored(leftOut: string[] = []) {
  const mesh = await restoredMesh({ foundingFormat: 1 });
  const { authority, contextAt, world } = mesh;
  const { documents, files } = contextAt("pi");
  const records = documents.mesh.collection(lostNodesCollection);
  const put = (record: LostNodeRecord, key: string = record.id) => world.run(records.put(key, record));
  const content = contentOf({ machines: [SHED, ATTIC], devices: DEVICES }, { ...BACKUPS, leftOut });
  for (const { record, text } of prepareLostNodes(content, [RESERVATION], authority)) {
    await world.run(storeBackupFile(contextAt("founder").files, text, new AbortController().signal));
    await put(record);
  }
  return { ...mesh, files, put, shed: records.get(SHED.id) as LostNodeRecord };
}

it("gives a successor the name, labels, reservations and devices of its lost node only", async () => {
  const { describeSelf, lostNodes, replace, taken } = await restored();
  expect(lostNodes.all()).toMatchObject([{ name: "attic" }, { name: "shed", devices: 2, reservations: 1 }]);
  expect(await replace()).toEqual({ reservations: 1, problems: [] });
  expect(describeSelf.mock.lastCall?.[0]).toEqual({ name: "shed", labels: SHED.labels });
  expect(taken).toEqual(["valve", "lamp", "pump"]);
  expect(lostNodes.all()).toMatchObject([{ name: "attic" }]);
});

it.each<[string, (shed: LostNodeRecord, attic: LostNodeRecord) => LostNodeRecord]>([
  ["name", (shed) => ({ ...shed, name: "barn" })],
  ["labels", (shed) => ({ ...shed, labels: { trusted: "yes" } })],
  ["pins and devices", (shed, attic) => ({ ...shed, file: attic.file })],
  ["format", () => SHED as unknown as LostNodeRecord],
])("takes nothing over from a lost node whose %s a member has changed", async (_, forge) => {
  const { describeSelf, lostNodes, put, replace, shed, taken } = await restored();
  await put(forge(shed, lostNodes.all()[0] as LostNodeRecord));
  await expect(replace(SHED.id)).rejects.toMatchObject({ code: "NOT_FOUND" });
  expect([describeSelf.mock.calls, taken]).toEqual([[], []]);
});

it("does not list a forgotten node whose record a member has copied to another key", async () => {
  const { lostNodes, put, shed, world } = await restored();
  await put(shed, "copy");
  await world.run(lostNodes.forget("shed"));
  expect(lostNodes.all()).toMatchObject([{ name: "attic" }]);
});

it("takes nothing over twice if a member lists a replaced node again", async () => {
  const { describeSelf, put, replace, shed, taken } = await restored();
  await replace();
  await put(shed);
  await replace();
  expect(taken).toEqual(["valve", "lamp", "pump"]);
  expect(describeSelf).toHaveBeenCalledOnce();
});

it("keeps a node listed while one of its devices fails, and then repeats only that device", async () => {
  const { lostNodes, refused, replace, taken } = await restored();
  refused.add("lamp");
  expect((await replace()).problems).toEqual(["lamp: its bus is disabled"]);
  expect(lostNodes.all()).toHaveLength(2);
  refused.clear();
  expect(await replace()).toEqual({ reservations: 0, problems: [] });
  expect(taken).toEqual(["valve", "pump", "lamp"]);
});

it("takes over no device if an admin has left one out of new keys", async () => {
  const { replace, taken } = await restored(["devices/pump"]);
  await replace();
  expect(taken).toEqual(["valve"]);
});

it("lets a machine take over while the founder is down, and then removes the lost node's file", async () => {
  const { files, replace, shed, taken, world } = await restored();
  await world.clock.advance(120_000);
  await world.stop("founder");
  await replace();
  expect(taken).toHaveLength(3);
  await expect.poll(() => files.has(shed.file.sha256)).toBe(false);
});

it("puts the lost nodes, and their reservations and devices, into a backup", async () => {
  const { lostNodes, world } = await restored();
  const moved = { node: sampleNodeId(1), name: "pump" };
  const content = await world.run(withLostNodes(contentOf({ devices: [moved] }, BACKUPS), lostNodes));
  expect(content.nodes).toEqual([ATTIC, SHED]);
  expect(content.reservations).toEqual([RESERVATION]);
  expect(content.parts["devices"]).toEqual([moved, DEVICES[2], DEVICES[0]]);
});

it.each([
  ["emergency-stops/*", 0],
  ["emergency-stops/(mesh)", 0],
  ["emergency-stops/shed", 0],
  ["earlier-emergency-stops/shed", 0],
  ["emergency-stops/attic", 1],
  ["rules/shed", 1],
])("while the step %s is open, the successor of shed makes %i of its reservations", async (step, count) => {
  const { listSteps, lostNodes, replace, taken } = await restored();
  await listSteps(step);
  expect((await replace()).reservations).toBe(count);
  expect(taken).toHaveLength(3 * count);
  expect(lostNodes.all()).toHaveLength(2 - count);
});

it("does not rename a machine while no node that is up has the lost node's file", async () => {
  const { describeSelf, files, replace, shed, world } = await restored();
  await world.stop("founder");
  await files.remove(shed.file.sha256);
  await expect(replace()).rejects.toThrow("Start the node that the mesh was restored on");
  expect(describeSelf).not.toHaveBeenCalled();
});

it("a finished takeover does not fail because its labels cannot be signed", async () => {
  const { confirmLabels, lostNodes, world } = await restoredMesh({ foundingFormat: 1 });
  confirmLabels.mockRejectedValue(new Error("The login has ended"));
  const lost = { ...SHED, devices: 0, reservations: 0, file: { sha256: "0".repeat(64), bytes: 1 } };
  await lostNodes.signLabels(lost, world.node("pi").id, world.caller({ at: "pi" }));
  expect(confirmLabels).toHaveBeenCalledOnce();
});
