import { type PartRestoreRequest, successorsAmong } from "@pi-controller/feature/backup";
import { applyAll, restoreRequest, savedBy } from "@pi-controller/feature/testing";
import { expect, it, vi } from "vitest";
import { jobsBackupPart } from "./backup-part.ts";
import { MAX_SAVED_INPUT_BYTES } from "./contract/file-limits.ts";
import { pauseJob } from "./contract/index.ts";
import { JobMesh } from "./testing/job-mesh.ts";

function partOf(mesh: JobMesh) {
  const nodes = { all: () => mesh.nodes.map(({ id }) => id), nameOf: (id: string) => mesh.node(id).name };
  const inputs = { addInput: vi.fn(), isInMesh: () => false, readInputs: async () => new Map() };
  return jobsBackupPart(
    () => mesh.peers[0]?.features.jobs.scheduler.standingJobs() ?? [],
    nodes,
    async () => inputs,
    (name) => mesh.peers[0]?.features.jobs.scheduler.standing.isInMeshZone(name) ?? false,
  );
}

it("restores services into another mesh by node name, and keeps paused ones paused", async () => {
  const before = await JobMesh.start(["pi-a", "pi-b", "pi-c"]);
  expect(await partOf(before).save()).toBeUndefined();
  const on = (node: string) => ({ kind: "nodes" as const, nodes: [before.node(node).id] });
  const service = { command: ["sleep", "infinity"], service: true };
  await before.submit({ ...service, name: "moved", placement: on("pi-b") });
  await before.submit({ ...service, name: "paused" });
  await before.call(pauseJob, { id: "paused" });
  const saved = partOf(before).schema.parse(JSON.parse(JSON.stringify(await partOf(before).save())));
  const [first] = saved;
  const orphan = first && {
    ...first,
    spec: { ...first.spec, name: "orphan", placement: on("pi-c") },
    nodeNames: {},
  };
  const secret = first && { ...first, spec: { ...first.spec, name: "secret" }, secretNames: ["KEY"] };

  const after = await JobMesh.start(["pi-b"]);
  const request: PartRestoreRequest = {
    calls: { call: (definition, input) => after.call(definition, input) },
    context: after.caller(),
    origin: { meshId: "mesh", node: before.node("pi-a").id },
    successorOf: successorsAmong({ all: () => [after.node("pi-b").id], nameOf: () => "pi-b" }),
  };
  const compare = async () => {
    const all = [...saved, orphan, secret].filter((job) => job !== undefined);
    return (await partOf(after).compare?.(all, request))?.differences ?? [];
  };
  for (const difference of await compare()) if ("apply" in difference) await difference.apply();
  await after.clock.advance(10_000);
  expect(after.started).toMatchObject([
    { node: "pi-b", request: { env: { PI_CONTROLLER_JOB_ID: "moved" } } },
  ]);
  expect(await after.job("paused")).toMatchObject({ state: "paused" });
  expect(await compare()).toMatchObject([
    { name: "orphan", problem: expect.stringContaining("no longer in the mesh") },
    { name: "secret", problem: expect.stringContaining("submit the job again with KEY") },
  ]);
});

it("tells an input file that was too large to save from one that could not be read", async () => {
  const [before, after] = [await JobMesh.start(["pi-a"]), await JobMesh.start(["pi-a"])];
  await before.submit({ name: "report", command: ["true"], schedule: { cron: "@yearly" } });
  const saved = await savedBy(partOf(before));
  const withInput = (name: string, bytes: number) =>
    saved.map((job) => ({
      ...job,
      spec: { ...job.spec, name, inputs: [{ name: "data", bytes, sha256: "0".repeat(64) }] },
      files: { ["1".repeat(64)]: Buffer.alloc(10).toString("base64") },
    }));
  const jobs = [
    ...withInput("large", MAX_SAVED_INPUT_BYTES - 9),
    ...withInput("unread", MAX_SAVED_INPUT_BYTES - 10),
  ];
  const request = restoreRequest({ calls: after.peer("pi-a").dispatcher, context: after.caller() });
  expect((await partOf(after).compare?.(jobs, request))?.differences).toMatchObject([
    { name: "large", isTooLarge: true },
    { name: "unread", isTooLarge: false },
  ]);
});

it("says that a new card has to allow the jobs that run as root", async () => {
  const mesh = await JobMesh.start(["pi-a"]);
  await mesh.submit({ name: "report", command: ["true"], schedule: { cron: "@yearly" } });
  const saved = (await savedBy(partOf(mesh))).flatMap((job) => [
    job,
    { ...job, spec: { ...job.spec, name: "trim", asRoot: true } },
  ]);
  const caller = { calls: mesh.peer("pi-a").dispatcher, context: mesh.caller() };
  const remarksAfter = (occasion: "new-keys" | "restore") =>
    partOf(mesh).remarks?.(saved, restoreRequest(caller, {}, { occasion }));
  expect(remarksAfter("restore")).toEqual([expect.stringMatching(/allow-root: true .*jobs\.yaml: trim\.$/)]);
  expect(remarksAfter("new-keys")).toEqual([]);
});

it("lets a restored schedule follow the mesh's time zone only if it did before", async () => {
  const [before, after] = [await JobMesh.start(["pi-a"]), await JobMesh.start(["pi-a"])];
  await before.submit({ name: "follows", command: ["true"], schedule: { cron: "@yearly" } });
  await before.submit({ name: "fixed", command: ["true"], schedule: { cron: "@yearly", timeZone: "UTC" } });
  const request = restoreRequest({ calls: after.peer("pi-a").dispatcher, context: after.caller() });
  const comparison = await partOf(after).compare?.(await savedBy(partOf(before)), request);
  await after.run(applyAll(comparison?.differences));
  await after.run(after.scheduler("pi-a").api.submissions.followTimeZone("Asia/Tokyo", after.caller()));
  expect([await after.job("follows"), await after.job("fixed")]).toMatchObject([
    { schedule: { timeZone: "Asia/Tokyo" } },
    { schedule: { timeZone: "UTC" } },
  ]);
});
