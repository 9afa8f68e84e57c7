import { sleep } from "@pi-controller/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { cancelJob } from "./contract/index.ts";
import { Sql } from "./history/sql.ts";
import { JobMesh } from "./testing/job-mesh.ts";

/** Submits a job, whose run is about to start when the disk stops finishing syncs. */
async function startOnHungDisk() {
  const mesh = await JobMesh.start(["pi-a"]);
  const disk = Promise.withResolvers<void>();
  // A slow runner keeps the start out of the sync that confirms the submission.
  const { runner } = mesh.machine("pi-a");
  const capabilities = await runner.capabilities();
  vi.spyOn(runner, "capabilities").mockImplementation(() =>
    sleep(mesh.clock, 1_000).then(() => capabilities),
  );
  const sync = vi.spyOn(Sql.prototype, "sync").mockResolvedValueOnce().mockReturnValue(disk.promise);
  onTestFinished(() => sync.mockRestore());
  const { id } = await mesh.submit({
    command: ["true"],
    placement: { kind: "nodes", nodes: [mesh.node("pi-a").id] },
  });
  await mesh.clock.advance(10_000);
  return { disk, id, mesh };
}

it("starts a run only once its start is on the disk", async () => {
  const { disk, mesh } = await startOnHungDisk();
  expect(mesh.started).toEqual([]);
  disk.resolve();
  await mesh.clock.advance(1_000);
  expect(mesh.started).toHaveLength(1);
});

it("does not start a run whose start the disk has refused", async () => {
  const { disk, mesh } = await startOnHungDisk();
  disk.reject(new Error("EIO"));
  await mesh.clock.advance(1_000);
  expect(mesh.started).toEqual([]);
});

it("does not start a run that was cancelled while it waited for the disk", async () => {
  const { disk, id, mesh } = await startOnHungDisk();
  mesh.clock.setTimer(disk.resolve, 1_000);
  await mesh.call(cancelJob, { id });
  await mesh.clock.advance(2_000);
  expect(mesh.started).toEqual([]);
});

it("tells another node of a run's result only once it is on the disk", async () => {
  const mesh = await JobMesh.start(["pi-a", "pi-b"]);
  mesh.behaviourOf = () => ({ durationMs: 5_000, exitCode: 0 });
  const { id } = await mesh.submit({
    command: ["true"],
    placement: { kind: "nodes", nodes: [mesh.node("pi-a").id] },
  });
  await mesh.clock.advance(1_000);
  const disk = Promise.withResolvers<void>();
  const sync = vi.spyOn(Sql.prototype, "sync").mockReturnValue(disk.promise);
  onTestFinished(() => sync.mockRestore());
  await mesh.clock.advance(5_000);
  const status = () => mesh.send("pi-b", "pi-a", "jobs.status", { job: id });
  await expect(status().finally(disk.resolve)).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
  expect(new TextDecoder().decode(await status())).toContain("succeeded");
});

it.each([{ direct: true }, { placement: { kind: "all" } }] as const)(
  "does not confirm the job %j before it is on the disk",
  async (request) => {
    const mesh = await JobMesh.start(["pi-a"]);
    const disk = Promise.withResolvers<void>();
    const sync = vi.spyOn(Sql.prototype, "sync").mockReturnValue(disk.promise);
    onTestFinished(() => sync.mockRestore());
    await expect(mesh.submit({ command: ["true"], ...request }).finally(disk.resolve)).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
    });
  },
);
