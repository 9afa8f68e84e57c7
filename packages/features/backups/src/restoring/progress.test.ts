import { waitingStep } from "@pi-controller/feature/recovery";
import { withResources } from "@pi-controller/feature/resources";
import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { expect, it } from "vitest";
import { restoredMesh, SOURCE } from "../lost-nodes.fixture.ts";
import { manifest } from "../manifest.ts";
import { Progress, restoreProgress } from "./progress.ts";

describeKind(restoreProgress, async () => {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({ backups: withResources([new Progress(context).store], {}) }),
  });
  await mesh.add("a", "b");
  const spec = (remark: string) => ({ source: SOURCE, remarks: [remark], steps: {} });
  return { mesh, specs: [spec("one"), spec("two"), spec("three")] as const };
});

it("keeps more open steps than one record could hold", async () => {
  const { featuresAt, listSteps } = await restoredMesh({ foundingFormat: 1 });
  const ids = Array.from({ length: 1_500 }, (_, index) => `devices/radiator-${index}`);
  await listSteps(...ids);
  const remaining = featuresAt("pi").progress.current()?.remaining;
  expect(remaining?.map(({ id }) => id)).toEqual(ids.toSorted());
});

/** Stores a restore with one open step as 0.4.0 did. */
async function withUnsignedStep(foundingFormat: number | undefined) {
  const mesh = await restoredMesh({ foundingFormat });
  await mesh.putRecord("restore-progress", "mesh", { source: SOURCE, remarks: ["Hello"], coordinator: null });
  await mesh.putRecord("restore-steps", "hash", waitingStep("jobs/sync", "sync"));
  return { ...mesh, progress: mesh.featuresAt("pi").progress };
}

it("lists the open steps of a restore that 0.4.0 began", async () => {
  const { progress } = await withUnsignedStep(undefined);
  expect(progress.unfinished()).toMatchObject({ remarks: ["Hello"], remaining: [{ id: "jobs/sync" }] });
});

it("no longer reads the steps of 0.4.0 once a user has continued that restore", async () => {
  const { listSteps, progress } = await withUnsignedStep(undefined);
  await listSteps("rules/dusk");
  expect(progress.unfinished()?.remaining).toMatchObject([{ id: "rules/dusk" }]);
});

it("lets a user dismiss a restore that 0.4.0 began", async () => {
  const { progress, world } = await withUnsignedStep(undefined);
  await world.run(progress.save({}, world.caller({ at: "pi" })));
  expect(progress.current()).toBeUndefined();
});

it("ignores unsigned steps in a mesh that was founded after 0.4.0", async () => {
  expect((await withUnsignedStep(1)).progress.current()).toBeUndefined();
});
