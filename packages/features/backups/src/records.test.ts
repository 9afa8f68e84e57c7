import { TestMesh } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { manifest } from "./manifest.ts";
import { isBeingRestored, lostNodesCollection, unrestoredNames } from "./records.ts";
import { storeProgress } from "./restoring/progress.ts";

const LOST = {
  id: "lost-node",
  name: "pi-a",
  labels: {},
  model: null,
  devices: 0,
  reservations: 0,
  file: { sha256: "0".repeat(64), bytes: 1 },
  signature: "",
};

async function meshDocument() {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("a");
  return mesh.peer("a").contextOf(manifest).documents.mesh;
}

it("counts a lost node as being restored until it is replaced or forgotten", async () => {
  const mesh = await meshDocument();
  await mesh.collection(lostNodesCollection).put(LOST.id, LOST);
  expect(isBeingRestored(mesh, LOST.id)).toBe(true);
  await mesh.collection(lostNodesCollection).delete(LOST.id);
  expect(isBeingRestored(mesh, LOST.id)).toBe(false);
});

it("counts a replaced node as being restored while steps remain", async () => {
  const mesh = await meshDocument();
  const source = { sha256: "0".repeat(64), stolen: false, signature: "" };
  const progress = { source, remarks: [], coordinator: null };
  const step = { id: "devices/pump", title: "Restore pump", problem: null, operation: null };
  await storeProgress(mesh, progress, [{ ...step, state: "waiting" }]);
  expect(isBeingRestored(mesh, LOST.id)).toBe(true);
  await storeProgress(mesh, progress, []);
  expect(isBeingRestored(mesh, LOST.id)).toBe(false);
});

const hasSuccessor = (name: string): boolean => name === "pi-b";

/** A restore in which pi-b has a successor, and pi-a is still lost. */
async function restoringDirectories() {
  const mesh = await meshDocument();
  await mesh.collection(lostNodesCollection).put(LOST.id, LOST);
  const source = { sha256: "0".repeat(64), stolen: false, signature: "" };
  const ids = ["earlier-job-directories/pi-a:log", "job-directories/pi-b:counter", "jobs/counter"];
  const steps = ids.map(
    (id) => ({ id, title: id, state: "waiting", problem: null, operation: null }) as const,
  );
  await storeProgress(mesh, { source, remarks: [], coordinator: null }, steps);
  return mesh;
}

it("names the objects of a part that a restore has still to bring back", async () => {
  expect(unrestoredNames(await restoringDirectories(), "job-directories", hasSuccessor)).toEqual([
    "pi-a:log",
    "pi-b:counter",
  ]);
});

it("no longer expects the objects of a node that was forgotten", async () => {
  const mesh = await restoringDirectories();
  await mesh.collection(lostNodesCollection).delete(LOST.id);
  expect(unrestoredNames(mesh, "job-directories", hasSuccessor)).toEqual(["pi-b:counter"]);
});
