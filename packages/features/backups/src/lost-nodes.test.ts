import { waitingStep } from "@pi-controller/feature/recovery";
import { TestMesh } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import { LostNodes, type LostNodesComponents } from "./lost-nodes.ts";
import { manifest } from "./manifest.ts";
import { lostNodesCollection, lostReservationsCollection } from "./records.ts";
import { storeProgress } from "./restoring/progress.ts";

const SHED = { id: sampleNodeId(9), name: "shed", labels: {}, model: null };
const PROGRESS = {
  source: { sha256: "0".repeat(64), stolen: false, signature: "" },
  coordinator: null,
  remarks: [],
  needsKit: false,
};

it.each([
  ["emergency-stops/*", 0],
  ["emergency-stops/(mesh)", 0],
  ["emergency-stops/shed", 0],
  ["earlier-emergency-stops/shed", 0],
  ["emergency-stops/attic", 1],
  ["rules/shed", 1],
])("while the step %s is open, the successor of shed makes %i of its reservations", async (step, count) => {
  const world = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await world.add("pi");
  const { documents, logger } = world.peer("pi").contextOf(manifest);
  const { mesh } = documents;
  await world.run(mesh.collection(lostNodesCollection).put(SHED.id, SHED));
  const reservation = { node: SHED.id, resource: "GPIO17" };
  await world.run(mesh.collection(lostReservationsCollection).put(`${SHED.id}/GPIO17`, reservation));
  await world.run(storeProgress(mesh, PROGRESS, [waitingStep(step, step)]));
  const restoreReservation = vi.fn(async () => {});
  const lostNodes = new LostNodes({
    mesh,
    logger,
    roster: { describeSelf: vi.fn<LostNodesComponents["roster"]["describeSelf"]>() },
    pins: { restoreReservation },
    parts: () => [],
  });
  await world.run(lostNodes.replaceWithSelf("shed", "test"));
  expect(restoreReservation).toHaveBeenCalledTimes(count);
  expect(lostNodes.all()).toHaveLength(1 - count);
});
