import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { contentOf } from "../format/mesh-content.ts";
import { BACKUPS, RESERVATION, restoredMesh, SHED } from "../lost-nodes.fixture.ts";
import { pendingRestoreFormat } from "../pending-restore.ts";
import { withLostNodes } from "../restoring/unrestored.ts";
import { lostHistoryFormat } from "./lost-nodes.ts";

const DEVICE = { node: SHED.id, name: "lamp" };
const HISTORY = [
  { node: SHED.id, name: "days of shed" },
  { node: sampleNodeId(8), name: "days of attic" },
];

const upgraded = () => restoredMesh({ foundingFormat: undefined });

async function waitingForShed() {
  const mesh = await upgraded();
  const { contextAt, putRecord: put, world } = mesh;
  await put("lost-nodes", SHED.id, SHED);
  await put("lost-reservations", `${SHED.id}/GPIO17`, RESERVATION);
  await put("lost-devices", "lamp", DEVICE);
  await put("lost-devices", "invalid", { node: SHED.id });
  await put("lost-history", SHED.id, { holder: world.node("founder").id });
  const { state } = contextAt("founder");
  await world.run(state.open("lostHistory", lostHistoryFormat).replace(HISTORY));
  return mesh;
}

it("gives a successor the name, labels, reservations, devices and history that 0.4.0 kept for a lost node", async () => {
  const { describeSelf, lostNodes, replace, taken } = await waitingForShed();
  expect(lostNodes.all()).toEqual([{ ...SHED, devices: 1, reservations: 1 }]);
  expect(await replace()).toEqual({ reservations: 1, problems: [] });
  expect(describeSelf.mock.lastCall?.[0]).toEqual({ name: "shed", labels: SHED.labels });
  expect(taken).toEqual(["valve", "lamp", "days of shed"]);
  expect(lostNodes.all()).toEqual([]);
});

it("does not sign the labels of a lost node of 0.4.0, which any member can have written", async () => {
  const { confirmLabels, lostNodes, world } = await waitingForShed();
  const [successor, call] = [world.node("pi").id, world.caller({ at: "pi" })];
  await lostNodes.signLabels({ ...SHED, devices: 1, reservations: 1 }, successor, call);
  expect(confirmLabels).not.toHaveBeenCalled();
});

it("keeps a lost node of 0.4.0 listed while the node with its history is down", async () => {
  const { lostNodes, replace, world } = await waitingForShed();
  await world.stop("founder");
  await expect(replace()).rejects.toThrow("Could not fetch the history of shed from founder");
  expect(lostNodes.all()).toHaveLength(1);
});

it("backs up a lost node of 0.4.0 with its objects while the node with its history is down", async () => {
  const { lostNodes, world } = await waitingForShed();
  await world.stop("founder");
  const empty = contentOf({}, BACKUPS);
  expect(await world.run(withLostNodes(empty, lostNodes))).toMatchObject({
    nodes: [SHED],
    reservations: [RESERVATION],
    parts: { devices: [DEVICE] },
  });
});

it("lists the lost nodes of a founding that the upgrade has interrupted", async () => {
  const { featuresAt, replace, taken, world } = await upgraded();
  const pending = pendingRestoreFormat.schema.parse({
    mesh: "new mesh",
    from: { meshName: "home", madeAt: new Date(0).toISOString() },
    replaces: null,
    nodes: [SHED],
    reservations: [RESERVATION],
    clusters: [],
    schedule: null,
    settings: [],
  });
  const { unsigned } = featuresAt("founder");
  await world.run(unsigned.publish(pending, { devices: [DEVICE], history: HISTORY }));
  await world.clock.advance(1_000);
  await replace();
  expect(taken).toEqual(["valve", "lamp", "days of shed"]);
});
