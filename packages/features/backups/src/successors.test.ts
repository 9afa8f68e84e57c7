import { waitingStep } from "@pi-controller/feature/recovery";
import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { replaceLostNode } from "./contract/index.ts";
import { LostNodes } from "./lost-nodes.ts";
import { manifest } from "./manifest.ts";
import { type BackupProceduresComponents, backupProcedures } from "./procedures.ts";
import { lostNodesCollection } from "./records.ts";
import { storeProgress } from "./restoring/progress.ts";
import { createSuccessors } from "./successors.ts";

const PROGRESS = {
  source: { sha256: "0".repeat(64), stolen: false, signature: "" },
  coordinator: null,
  remarks: [],
};

/** The members `house` and `attic`, in a restore that still waits for the lost node `shed`. */
async function startRestoring() {
  const describeSelf = vi.fn(async () => {});
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const successors = createSuccessors(context);
      const shared = { ...context, mesh: context.documents.mesh, roster: { describeSelf }, parts: () => [] };
      const procedures = backupProcedures({
        ...context,
        successors,
        lostNodes: new LostNodes({ ...shared, pins: { restoreReservation: async () => {} } }),
        makeWayFor: async () => {},
        restore: { load: async () => ({ continueWithoutSecrets() {} }) },
      } as unknown as BackupProceduresComponents);
      return { backups: withResources([successors], { procedures, successors }) };
    },
  });
  await mesh.add("house", "attic");
  const document = mesh.node("house").documents.mesh;
  const shed = { id: sampleNodeId(9), name: "shed", labels: {}, model: null };
  await mesh.run(document.collection(lostNodesCollection).put(shed.id, shed));
  await mesh.run(storeProgress(document, PROGRESS, [waitingStep("jobs/pump", "pump")]));
  const attic = mesh.node("attic").id;
  const replace = (lostNode: string) => mesh.call(replaceLostNode, { lostNode, node: attic });
  const chosenFor = (name: string) => mesh.peer("house").features.backups.successors.find(name)?.spec.node;
  return { attic, chosenFor, describeSelf, mesh, replace };
}

it("signs the choice of the machine that replaces a lost node", async () => {
  const { attic, chosenFor, replace } = await startRestoring();
  await replace("shed");
  expect(chosenFor("shed")).toBe(attic);
});

it("stores no choice if the machine refuses to replace the lost node", async () => {
  const { chosenFor, describeSelf, replace } = await startRestoring();
  describeSelf.mockRejectedValue(new MeshError("ALREADY_EXISTS", "The name is taken"));
  await expect(replace("shed")).rejects.toThrow("The name is taken");
  expect(chosenFor("shed")).toBeUndefined();
});

it("stores the choice if the takeover times out, since that may still take effect", async () => {
  const { attic, chosenFor, describeSelf, mesh, replace } = await startRestoring();
  describeSelf.mockReturnValue(new Promise(() => {}));
  await expect(replace("shed")).rejects.toHaveProperty("code", "DEADLINE_EXCEEDED");
  await mesh.clock.advance(60_000);
  expect(chosenFor("shed")).toBe(attic);
});

it("signs the choice of a machine that has already taken over a lost node without one", async () => {
  const { attic, chosenFor, replace } = await startRestoring();
  await replace("attic");
  expect(chosenFor("attic")).toBe(attic);
});

it("refuses to replace a node that is not lost", async () => {
  const { chosenFor, replace } = await startRestoring();
  await expect(replace("house")).rejects.toThrow("Lost node house not found");
  expect(chosenFor("house")).toBeUndefined();
});
