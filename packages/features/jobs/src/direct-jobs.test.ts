import { MeshError } from "@pi-controller/schema";
import { expect, it, vi } from "vitest";
import { cancelJob, submitJob } from "./contract/index.ts";
import { openJobDatabase } from "./history/database.ts";
import { JobMesh } from "./testing/job-mesh.ts";

/** It takes three of a worker's four cores for ten seconds. */
const JOB = { command: ["work"], direct: true, needs: { labels: "worker", cpuCores: 3 } };

/** Jobs are submitted to pi-a, and fit on the other two. */
async function startMesh(): Promise<JobMesh> {
  const mesh = await JobMesh.start(["pi-a", "pi-b", "pi-c"]);
  for (const name of ["pi-b", "pi-c"]) await mesh.describe(name, { labels: { worker: "" } });
  mesh.behaviourOf = () => ({ durationMs: 10_000, exitCode: 0 });
  return mesh;
}

function interceptStarts(
  mesh: JobMesh,
  intercept: (send: () => Promise<Uint8Array>) => Promise<Uint8Array>,
): void {
  const { network } = mesh.peer("pi-a");
  const request = network.request.bind(network);
  vi.spyOn(network, "request").mockImplementation((...args) =>
    args[1] === "jobs.start" ? intercept(() => request(...args)) : request(...args),
  );
}

function fillDisk(mesh: JobMesh, name: string): void {
  const database = (mesh.machine(name).database ??= openJobDatabase(":memory:"));
  vi.spyOn(database, "transaction").mockImplementation(() => {
    throw new Error("database or disk is full");
  });
}

async function outcomeOf(mesh: JobMesh, id: string): Promise<{ state: string; starts: number }> {
  await mesh.clock.advance(90_000);
  return { state: (await mesh.job(id)).state, starts: mesh.started.length };
}

const RAN_ONCE = { state: "succeeded", starts: 1 };

it.each([
  ["pi-b", "pi-c"],
  ["pi-c", "pi-b"],
])("passes over %s while it has no room", async (busy, free) => {
  const mesh = await startMesh();
  await mesh.submit({ ...JOB, placement: { kind: "nodes", nodes: [mesh.node(busy).id] } }, busy);
  expect((await mesh.submit(JOB)).targets).toMatchObject([{ name: free }]);
});

it.each([
  ["pi-b", "pi-c"],
  ["pi-c", "pi-b"],
])("passes over %s while its disk is full", async (full, free) => {
  const mesh = await startMesh();
  fillDisk(mesh, full);
  expect((await mesh.submit(JOB)).targets).toMatchObject([{ name: free }]);
});

it("spreads direct jobs over the nodes", async () => {
  const mesh = await startMesh();
  for (let count = 0; count < 3; count++) await mesh.submit({ command: ["work"], direct: true });
  expect(new Set(mesh.started.map(({ node }) => node)).size).toBe(3);
});

it("queues a direct job for any node if none has room", async () => {
  const mesh = await startMesh();
  await mesh.submit(JOB);
  await mesh.submit(JOB);
  const { id } = await mesh.submit(JOB);
  expect((await mesh.job(id)).spec).toMatchObject({ placement: { kind: "anywhere" }, reschedule: false });
  expect(await outcomeOf(mesh, id)).toEqual({ state: "succeeded", starts: 3 });
});

it("offers a direct job to nodes of version 0.2.0", async () => {
  const mesh = await startMesh();
  interceptStarts(mesh, () => Promise.reject(new MeshError("UNIMPLEMENTED", "Unknown method")));
  const { id, targets } = await mesh.submit(JOB);
  expect(targets).toEqual([]);
  expect(await outcomeOf(mesh, id)).toEqual(RAN_ONCE);
});

it.each(["request", "answer"])("runs a direct job once if the %s is lost", async (lost) => {
  const mesh = await startMesh();
  interceptStarts(mesh, async (send) => {
    if (lost === "answer") await send();
    throw new MeshError("UNAVAILABLE", "The connection was closed");
  });
  expect(await outcomeOf(mesh, (await mesh.submit(JOB)).id)).toEqual(RAN_ONCE);
});

it("runs a direct job once if its node gets it twice", async () => {
  const mesh = await startMesh();
  interceptStarts(mesh, (send) => send().then(send));
  expect(await outcomeOf(mesh, (await mesh.submit(JOB)).id)).toEqual(RAN_ONCE);
});

it("runs a direct job once if it is submitted twice with one key", async () => {
  const mesh = await startMesh();
  const submit = () => mesh.call(submitJob, JOB, { context: { idempotencyKey: "the-same-key" } });
  await submit();
  expect(await outcomeOf(mesh, (await submit()).id)).toEqual(RAN_ONCE);
});

it("confirms a direct job that has started although the submitter's disk is full", async () => {
  const mesh = await startMesh();
  fillDisk(mesh, "pi-a");
  expect(await outcomeOf(mesh, (await mesh.submit(JOB)).id)).toEqual(RAN_ONCE);
});

it("finishes a direct job that its submitter forgets in a power cut", async () => {
  const mesh = await startMesh();
  const restore = mesh.copyCard("pi-a");
  const { id } = await mesh.submit(JOB);
  mesh.powerOff("pi-a");
  restore();
  await mesh.boot("pi-a");
  expect(await outcomeOf(mesh, id)).toEqual(RAN_ONCE);
});

it("finishes a direct job across a restart of its node's peer", async () => {
  const mesh = await startMesh();
  const { id, targets } = await mesh.submit(JOB);
  await mesh.kill(targets[0]?.name ?? "");
  await mesh.boot(targets[0]?.name ?? "");
  expect(await outcomeOf(mesh, id)).toEqual(RAN_ONCE);
});

it("fails a direct job whose node is lost, instead of moving it", async () => {
  const mesh = await startMesh();
  const { id, targets } = await mesh.submit(JOB);
  mesh.powerOff(targets[0]?.name ?? "");
  expect(await outcomeOf(mesh, id)).toEqual({ state: "failed", starts: 1 });
});

it("cancels a direct job", async () => {
  const mesh = await startMesh();
  const { id } = await mesh.submit(JOB);
  await mesh.call(cancelJob, { id });
  expect(await outcomeOf(mesh, id)).toEqual({ state: "cancelled", starts: 1 });
});

it("refuses a direct service", async () => {
  const mesh = await startMesh();
  await expect(mesh.submit({ ...JOB, name: "pump", service: true })).rejects.toMatchObject({
    details: { fields: [{ field: "direct" }] },
  });
});
