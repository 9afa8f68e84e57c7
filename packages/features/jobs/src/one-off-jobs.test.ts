import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import {
  cancelJob,
  deleteJob,
  listJobs,
  planJob,
  runDurationMs,
  signalJob,
  submitJob,
} from "./contract/index.ts";
import { JobMesh, MIB } from "./testing/job-mesh.ts";

const ALL = { kind: "all" } as const;
const ABC = ["pi-a", "pi-b", "pi-c"];
const on = (mesh: JobMesh, ...names: string[]) => ({
  kind: "nodes" as const,
  nodes: names.map((name) => mesh.node(name).id),
});
const statesOf = async (mesh: JobMesh, id: string, at?: string) =>
  (await mesh.runs(id, at)).map(({ nodeName, state }) => `${nodeName} ${state}`).sort();

describe("a job for named nodes", () => {
  it("starts on all of them without delay, and any node can report the result", async () => {
    const mesh = await JobMesh.start(ABC);
    const spec = { command: ["/bin/echo", "a b"], placement: ALL };
    const { id } = await mesh.call(submitJob, spec, { context: { correlationId: "request" } });
    await mesh.clock.advance(50);
    expect(mesh.started.map(({ node }) => node).sort()).toEqual(ABC);
    expect(mesh.started[0]?.request.program).toEqual({ kind: "command", argv: ["/bin/echo", "a b"] });
    expect(await mesh.job(id, "pi-c")).toMatchObject({ name: "echo", state: "succeeded", unreachable: [] });
    const events = mesh.events.filter(({ type }) => type === "jobs.run.succeeded");
    expect(
      events.map(({ correlationId, node }) => `${mesh.node(node).name} ${correlationId}`).sort(),
    ).toEqual(ABC.map((node) => `${node} request`));
    expect(mesh.problems).toEqual([]);
  });

  it("is not stored on other nodes, even when they are queried about it", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.describe("pi-b", { labels: { room: "garden" } });
    await mesh.submit({ command: ["true"], placement: { kind: "selector", selector: "room=garden" } });
    await mesh.clock.advance(120_000);
    expect((await mesh.call(listJobs, {}, { at: "pi-c" })).items).toMatchObject([{ state: "succeeded" }]);
    expect(mesh.started).toMatchObject([{ node: "pi-b" }]);
    expect(mesh.machine("pi-c").database).toBeUndefined();
    expect(mesh.edits.all()).toEqual([]);
  });

  it("does not wait for a node that is known to be down", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.kill("pi-c");
    const { id } = await mesh.submit({ command: ["true"], placement: ALL });
    await mesh.clock.advance(500);
    expect(await mesh.job(id)).toMatchObject({ state: "failed", reason: "pi-c: not responding" });
    await mesh.boot("pi-c");
    await mesh.clock.advance(60_000);
    expect(await statesOf(mesh, id)).toEqual(["pi-a succeeded", "pi-b succeeded", "pi-c lost"]);
  });

  it.each(["suspect", "unknown"] as const)("keeps retrying a node whose state is %s", async (state) => {
    const mesh = await JobMesh.start(ABC);
    mesh.setSeenAs("pi-c", state);
    await mesh.kill("pi-c");
    const { id } = await mesh.submit({ command: ["true"], placement: on(mesh, "pi-c") });
    await mesh.clock.advance(5_000);
    await mesh.boot("pi-c");
    await mesh.clock.advance(10_000);
    expect(await statesOf(mesh, id)).toEqual(["pi-c succeeded"]);
  });

  it("respects maxParallel when a node's state is still unknown", async () => {
    const mesh = await JobMesh.start(["pi-a", "pi-b"]);
    mesh.setSeenAs("pi-a", "unknown");
    await mesh.submit({ command: ["sleep", "10"], placement: ALL, maxParallel: 1 });
    await mesh.clock.advance(30_000);
    expect(mesh.started).toMatchObject([{ overlaps: 0 }, { overlaps: 0 }]);
  });

  it("runs on a node that returns before the start deadline, and is lost on one that does not", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.kill("pi-b");
    await mesh.kill("pi-c");
    const { id } = await mesh.submit({ command: ["true"], placement: ALL, startWithinMs: 30_000 });
    await mesh.clock.advance(10_000);
    expect(await mesh.job(id)).toMatchObject({
      state: "waiting",
      reason: "pi-b: not responding; pi-c: not responding",
    });
    await mesh.boot("pi-b");
    await mesh.clock.advance(30_000);
    await mesh.boot("pi-c");
    await mesh.clock.advance(60_000);
    expect(await statesOf(mesh, id)).toEqual(["pi-a succeeded", "pi-b succeeded", "pi-c lost"]);
    expect(await mesh.job(id)).toMatchObject({ state: "failed", reason: "pi-c: not responding" });
  });

  it("waits for a peer that is starting", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.kill("pi-b");
    const { id } = await mesh.submit({ command: ["true"], placement: ALL, startWithinMs: 120_000 });
    await mesh.boot("pi-b", { startupMs: 30_000 });
    await mesh.clock.advance(30_000);
    expect(await mesh.job(id)).toMatchObject({ state: "succeeded" });
  });

  it("survives a restart of its peer", async () => {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({ command: ["sleep", "20"], placement: on(mesh, "pi-b") });
    await mesh.clock.advance(1_000);
    await mesh.kill("pi-b");
    await mesh.clock.advance(30_000);
    await mesh.boot("pi-b");
    await mesh.clock.advance(100);
    expect(await statesOf(mesh, id)).toEqual(["pi-b succeeded"]);
    expect(mesh.started).toHaveLength(1);
  });

  it("is not rerun hours after its node lost power (nomad#1674)", async () => {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({ command: ["sleep", "600"], placement: on(mesh, "pi-b"), retries: 3 });
    await mesh.clock.advance(1_000);
    mesh.powerOff("pi-b");
    await mesh.clock.advance(70_000);
    expect(await mesh.job(id)).toMatchObject({
      state: "failed",
      reason: "pi-b: its node stopped responding",
    });
    await mesh.clock.advance(5 * 3_600_000);
    await mesh.boot("pi-b");
    await mesh.clock.advance(60_000);
    expect(await statesOf(mesh, id)).toEqual(["pi-b lost"]);
    expect((await mesh.runs(id)).map(runDurationMs)).toEqual([null]);
    expect(mesh.started).toHaveLength(1);
  });

  it("is retried the requested number of times with exponential backoff", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const { id } = await mesh.submit({
      command: ["false"],
      placement: ALL,
      retries: 2,
      retryDelayMs: 10_000,
    });
    await mesh.clock.advance(600_000);
    expect(mesh.started.map(({ at }) => at.slice(14, 19))).toEqual(["00:00", "00:10", "00:30"]);
    expect(await mesh.job(id)).toMatchObject({ state: "failed", reason: "pi-a: exited with code 1" });
  });

  it("fails at its time limit", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const { id } = await mesh.submit({ command: ["sleep", "60"], placement: ALL, timeLimitMs: 5_000 });
    await mesh.clock.advance(6_000);
    expect(await mesh.job(id)).toMatchObject({ state: "failed", reason: "pi-a: exceeded its time limit" });
    expect((await mesh.runs(id)).map(runDurationMs)).toEqual([5_000]);
  });

  it("respects maxParallel, and skips a node that is down", async () => {
    const mesh = await JobMesh.start([...ABC, "pi-d", "pi-e"]);
    await mesh.kill("pi-c");
    await mesh.submit({ command: ["sleep", "40"], placement: ALL, maxParallel: 2 });
    await mesh.clock.advance(90_000);
    expect(mesh.started.map(({ at, node }) => `${at.slice(14, 19)} ${node}`).sort()).toEqual([
      "00:00 pi-a",
      "00:00 pi-b",
      "00:40 pi-d",
      "00:40 pi-e",
    ]);
  });

  it("waits for memory, and starts in priority order", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const submit = (name: string, priority: number) =>
      mesh.submit({
        name,
        priority,
        command: ["sleep", "10"],
        placement: ALL,
        needs: { memoryBytes: 500 * MIB },
      });
    await submit("first", 0);
    await submit("low", -1);
    await submit("high", 5);
    expect(await mesh.job("low")).toMatchObject({
      state: "waiting",
      reason: "pi-a: not enough memory (needs 500 MiB, has 268)",
    });
    await mesh.clock.advance(40_000);
    expect(mesh.started.map(({ request }) => request.env?.["PI_CONTROLLER_JOB_NAME"])).toEqual([
      "first",
      "high",
      "low",
    ]);
  });

  it("can be signalled, cancelled and deleted from any node, even while a target is down", async () => {
    const mesh = await JobMesh.start([...ABC, "pi-d"]);
    const spec = { command: ["sleep", "infinity"], placement: on(mesh, "pi-b", "pi-c") };
    const first = await mesh.submit(spec);
    await mesh.clock.advance(100);
    expect(await mesh.call(signalJob, { id: first.id, signal: "SIGINT" }, { at: "pi-d" })).toMatchObject({
      signalled: 2,
    });
    expect(await mesh.runs(first.id)).toMatchObject([{ signal: "SIGINT" }, { signal: "SIGINT" }]);

    const { id } = await mesh.submit({ ...spec, retries: 5 });
    await mesh.clock.advance(100);
    await mesh.kill("pi-c");
    expect(await mesh.call(cancelJob, { id }, { at: "pi-d" })).toMatchObject({
      unreachable: [{ name: "pi-c" }],
    });
    await mesh.clock.advance(100_000);
    await mesh.boot("pi-c");
    await mesh.clock.advance(1_000);
    expect(await statesOf(mesh, id)).toEqual(["pi-b cancelled", "pi-c cancelled"]);
    expect(await mesh.job(id)).toMatchObject({ state: "cancelled" });

    await mesh.call(deleteJob, { id }, { at: "pi-d" });
    await mesh.clock.advance(1_000);
    await expect(mesh.job(id)).rejects.toMatchObject({ code: "NOT_FOUND" });
    expect(await mesh.machine("pi-b").runner.list()).toHaveLength(1);
    expect(mesh.problems).toEqual([]);
  });
});

describe("a job that runs anywhere", () => {
  const LONG = { command: ["sleep", "100"], leaseMs: 10_000 };
  const tokensOf = ({ started }: JobMesh) =>
    started.map(({ request }) => Number(request.env?.["PI_CONTROLLER_FENCING_TOKEN"]));

  async function startLong(spec: object = {}) {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({ ...LONG, ...spec });
    await mesh.clock.advance(50);
    expect(mesh.started).toHaveLength(1);
    return { mesh, id, node: mesh.started[0]?.node ?? "" };
  }

  it("runs once, with several such jobs spread evenly across the nodes", async () => {
    const mesh = await JobMesh.start(ABC);
    for (let count = 0; count < 6; count++) await mesh.submit(LONG);
    await mesh.clock.advance(200_000);
    expect(mesh.started.map(({ node }) => node).sort()).toEqual(ABC.flatMap((node) => [node, node]));
    expect((await mesh.call(listJobs, {})).items.map(({ state }) => state)).toEqual(
      Array(6).fill("succeeded"),
    );
    expect(mesh.problems).toEqual([]);
  });

  it.each(["powerOff", "crash", "cut"] as const)(
    "is retried on another node after %s, with a higher token and no overlap",
    async (fault) => {
      const { id, mesh, node } = await startLong({ retries: 1 });
      if (fault === "cut") mesh.setCutOff(node, true);
      else mesh[fault](node);
      await mesh.clock.advance(20_000);
      expect(mesh.started).toMatchObject([{ node }, { overlaps: 0 }]);
      expect(tokensOf(mesh)[1]).toBeGreaterThan(tokensOf(mesh)[0] ?? Number.NaN);
      if (fault === "cut") mesh.setCutOff(node, false);
      else await mesh.boot(node);
      await mesh.clock.advance(200_000);
      expect(await mesh.runs(id)).toMatchObject([{ state: "lost" }, { state: "succeeded", attempt: 2 }]);
      expect(await mesh.job(id)).toMatchObject({ state: "succeeded" });
      expect(mesh.problems).toEqual([]);
    },
  );

  it("keeps running through a short restart of its peer", async () => {
    const { id, mesh, node } = await startLong();
    await mesh.kill(node);
    await mesh.clock.advance(6_000);
    await mesh.boot(node);
    await mesh.clock.advance(120_000);
    expect(await mesh.runs(id)).toMatchObject([{ state: "succeeded", nodeName: node }]);
  });

  it.each([{}, { retries: 2, reschedule: false }])("is reported as lost with its node (%j)", async (spec) => {
    const { id, mesh, node } = await startLong(spec);
    mesh.powerOff(node);
    await mesh.clock.advance(60_000);
    expect(await mesh.job(id)).toMatchObject({ state: "failed", latestRuns: [{ state: "lost" }] });
    await mesh.boot(node);
    await mesh.clock.advance(60_000);
    expect(await mesh.job(id)).toMatchObject({ state: "failed", latestRuns: [{ state: "lost" }] });
    expect(mesh.started).toHaveLength(1);
  });

  it("is reported as lost once, even if no other node could run it", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.describe("pi-c", { labels: { pond: "" } });
    const { id } = await mesh.submit({ ...LONG, needs: { labels: "pond" } });
    await mesh.clock.advance(1_000);
    mesh.powerOff("pi-c");
    await mesh.clock.advance(30_000);
    expect(await mesh.job(id)).toMatchObject({
      state: "failed",
      reason: "pi-c: its node stopped responding",
    });
    expect(mesh.events.filter(({ type }) => type === "jobs.run.lost")).toHaveLength(1);
  });

  it("uses up a retry with each lost run", async () => {
    const { id, mesh } = await startLong({ retries: 1 });
    for (const index of [0, 1]) {
      const node = mesh.started[index]?.node ?? "";
      mesh.powerOff(node);
      await mesh.clock.advance(30_000);
      await mesh.boot(node);
    }
    await mesh.clock.advance(60_000);
    expect(mesh.started).toHaveLength(2);
    expect(await mesh.job(id)).toMatchObject({ state: "failed" });
  });

  it("moves without retries if its node is lost before the run begins", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.describe("pi-c", { labels: { pond: "" } });
    await mesh.kill("pi-c");
    const directories = { open: () => new Promise<never>(() => undefined), close: async () => undefined };
    mesh.machine("pi-c").ports = { directories };
    await mesh.boot("pi-c");
    const { id } = await mesh.submit({ ...LONG, name: "dose", needs: { labels: "pond" } });
    await mesh.clock.advance(1_000);
    expect(await mesh.runs(id)).toMatchObject([{ nodeName: "pi-c", state: "waiting" }]);
    mesh.powerOff("pi-c");
    await mesh.describe("pi-b", { labels: { pond: "" } });
    await mesh.clock.advance(200_000);
    expect(mesh.started).toMatchObject([{ node: "pi-b" }]);
    expect(await mesh.job(id)).toMatchObject({ state: "succeeded" });
  });

  it("does not run again after finishing, even if other nodes missed the result (nomad#4299)", async () => {
    const { id, mesh, node } = await startLong();
    const others = ABC.filter((each) => each !== node);
    for (const other of others) await mesh.kill(other);
    await mesh.clock.advance(110_000);
    mesh.powerOff(node);
    for (const other of others) await mesh.boot(other);
    await mesh.clock.advance(120_000);
    expect(mesh.started).toHaveLength(1);
    expect(await mesh.job(id)).toMatchObject({ state: "succeeded" });
  });

  it("counts one success when a node finishes just after it was cut off, and is retried", async () => {
    const { id, mesh, node } = await startLong({ command: ["sleep", "3"], retries: 1 });
    mesh.setCutOff(node, true);
    await mesh.clock.advance(60_000);
    mesh.setCutOff(node, false);
    await mesh.clock.advance(10_000);
    expect(await mesh.runs(id)).toMatchObject([{ state: "lost", exitCode: 0 }, { state: "succeeded" }]);
  });

  it("is not repeated after finishing on a cut-off node", async () => {
    const { id, mesh, node } = await startLong({ command: ["sleep", "3"] });
    mesh.setCutOff(node, true);
    await mesh.clock.advance(60_000);
    mesh.setCutOff(node, false);
    await mesh.clock.advance(10_000);
    expect(await mesh.job(id)).toMatchObject({ state: "succeeded" });
    expect(mesh.started).toHaveLength(1);
  });

  it("keeps its result if no other node has taken over", async () => {
    const { id, mesh, node } = await startLong({ command: ["sleep", "3"] });
    for (const each of ABC) mesh.setCutOff(each, true);
    await mesh.clock.advance(60_000);
    mesh.setCutOff(node, false);
    await mesh.clock.advance(5_000);
    for (const each of ABC) mesh.setCutOff(each, false);
    await mesh.clock.advance(30_000);
    expect(await mesh.runs(id)).toMatchObject([{ state: "succeeded" }]);
  });

  it("waits until a node meets its requirements, even if its submitter goes down", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.describe("pi-b", { labels: { gpu: "" } });
    await mesh.describe("pi-c", { labels: { gpu: "" } });
    const spec = { command: ["true"], needs: { memoryBytes: 2_000 * MIB, labels: "gpu" } };
    const { id } = await mesh.submit(spec);
    await mesh.clock.advance(1_000);
    const { reason, state } = await mesh.job(id);
    expect(state).toBe("waiting");
    expect(reason).toMatch(
      /^pi-a: does not have the labels gpu, .*; pi-c: not enough memory \(needs 2000 MiB, has 768\)$/,
    );
    mesh.powerOff("pi-a");
    await mesh.describe("pi-c", { board: { memoryBytes: 4_096 * MIB } });
    expect((await mesh.call(planJob, spec)).nodes).toMatchObject([
      { name: "pi-c", isChosen: true, reasons: [] },
      { isChosen: false },
      { isChosen: false },
    ]);
    await mesh.clock.advance(10_000);
    expect(mesh.started).toMatchObject([{ node: "pi-c" }]);
  });

  it("starts in priority order as capacity becomes free", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    for (const priority of [0, 1, 3, 2])
      await mesh.submit({
        command: ["sleep", "1"],
        priority,
        env: { P: `${priority}` },
        needs: { cpuCores: 3 },
      });
    await mesh.clock.advance(4_500);
    expect(mesh.started.map(({ request }) => request.env?.["P"])).toEqual(["0", "3", "2", "1"]);
  });

  it("fails with each node's reason when it expires", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const { id } = await mesh.submit({ image: "alpine", startWithinMs: 60_000 });
    await mesh.clock.advance(70_000);
    const reason = "no node accepted it in time (pi-a: podman is not installed)";
    expect(await mesh.job(id)).toMatchObject({ state: "failed", reason });
    expect(mesh.events.at(-1)?.type).toBe("jobs.job.expired");
  });

  it("does not restart after it is cancelled", async () => {
    const { id, mesh } = await startLong();
    await mesh.call(cancelJob, { id });
    await mesh.clock.advance(60_000);
    expect(await mesh.job(id)).toMatchObject({ state: "cancelled", latestRuns: [{ state: "cancelled" }] });
    expect(mesh.started).toHaveLength(1);
  });

  it("cannot have a start deadline after its submitter's login expires", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const context: Partial<CallContext> = {
      async signIntent(digest, validForMs) {
        if (validForMs > 600_000) throw new MeshError("FAILED_PRECONDITION", "Your login expires earlier");
        return mesh.caller().signIntent(digest, validForMs);
      },
    };
    await mesh.call(submitJob, { command: ["true"] }, { context });
    await expect(
      mesh.call(submitJob, { command: ["true"], startWithinMs: 700_000 }, { context }),
    ).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
    });
  });
});

describe("the list of jobs", () => {
  it("lists schedules first, then pages through all nodes' jobs, newest first", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.submit({ name: "nightly", command: ["true"], placement: ALL, schedule: { cron: "@daily" } });
    for (const [index, node] of [...ABC, ...ABC].entries()) {
      await mesh.clock.advance(10);
      await mesh.submit({ name: `job-${index}`, command: ["true"], placement: on(mesh, node) }, node);
    }
    const first = await mesh.call(listJobs, { limit: 4 });
    const second = await mesh.call(listJobs, { limit: 4, cursor: first.nextCursor ?? "" });
    expect(first.items.map(({ name }) => name)).toEqual(["nightly", "job-5", "job-4", "job-3", "job-2"]);
    expect(second).toMatchObject({ items: [{ name: "job-1" }, { name: "job-0" }], nextCursor: null });
  });
});
