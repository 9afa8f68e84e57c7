import { waitingStep } from "@pi-controller/feature/recovery";
import { TestMesh } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import { manifest } from "./manifest.ts";
import {
  isBeingRestored,
  lostNodesCollection,
  MESH,
  restorationCollection,
  unrestoredNames,
} from "./records.ts";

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
  const document = mesh.peer("a").contextOf(manifest).documents.mesh;
  const madeAt = new Date(0).toISOString();
  await document.collection(restorationCollection).put(MESH, { meshName: "home", madeAt, nodes: [LOST.id] });
  return document;
}

it("counts a lost node as being restored until it is replaced or forgotten", async () => {
  const mesh = await meshDocument();
  await mesh.collection(lostNodesCollection).put(LOST.id, LOST);
  expect(isBeingRestored(mesh, LOST.id, () => false)).toBe(true);
  await mesh.collection(lostNodesCollection).delete(LOST.id);
  expect(isBeingRestored(mesh, LOST.id, () => false)).toBe(false);
});

it("counts a replaced node as being restored while steps remain", async () => {
  const mesh = await meshDocument();
  expect(isBeingRestored(mesh, LOST.id, () => true)).toBe(true);
  expect(isBeingRestored(mesh, "node-of-this-mesh", () => true)).toBe(false);
});

const hasSuccessor = (name: string): boolean => name === "pi-b";
const STEPS = ["earlier-job-directories/pi-a:log", "job-directories/pi-b:counter", "jobs/counter"].map((id) =>
  waitingStep(id, id),
);

/** A restore in which pi-b has a successor, and pi-a is still lost. */
async function restoringDirectories() {
  const mesh = await meshDocument();
  await mesh.collection(lostNodesCollection).put(LOST.id, LOST);
  return mesh;
}

it("names the objects of a part that a restore has still to bring back", async () => {
  expect(unrestoredNames(await restoringDirectories(), STEPS, "job-directories", hasSuccessor)).toEqual([
    "pi-a:log",
    "pi-b:counter",
  ]);
});

it("no longer expects the objects of a node that was forgotten", async () => {
  const mesh = await restoringDirectories();
  await mesh.collection(lostNodesCollection).delete(LOST.id);
  expect(unrestoredNames(mesh, STEPS, "job-directories", hasSuccessor)).toEqual(["pi-b:counter"]);
});
