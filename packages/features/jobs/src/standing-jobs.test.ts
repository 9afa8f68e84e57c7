import { HOUR_MS, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import {
  cancelJob,
  deleteJob,
  type JobSpecInput,
  pauseJob,
  resumeJob,
  triggerJob,
} from "./contract/index.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const ABC = ["pi-a", "pi-b", "pi-c"];
const id = "task";

const startTimes = ({ started }: JobMesh) => started.map(({ at }) => at.slice(5, 16));
const history = async (mesh: JobMesh) =>
  (await mesh.runs(id)).map(
    ({ scheduledFor, state }) => `${scheduledFor?.slice(11, 16) ?? "triggered"} ${state}`,
  );

describe.each(["all", "anywhere"] as const)("a schedule placed on %s", (kind) => {
  async function start(
    schedule: JobSpecInput["schedule"],
    { at = "2026-01-01T00:00:00Z", seconds = 1 } = {},
  ) {
    const mesh = await JobMesh.start(["pi-a"], at);
    await mesh.submit({
      name: id,
      command: ["sleep", `${seconds}`],
      placement: { kind },
      schedule,
      leaseMs: 300_000,
    });
    return mesh;
  }

  it("runs once on the night daylight saving time begins (nomad#7289, nomad#7894)", async () => {
    const mesh = await start(
      { cron: "30 2 * * *", timeZone: "Europe/Berlin" },
      { at: "2026-03-29T00:00:00Z" },
    );
    await mesh.clock.advance(3 * HOUR_MS);
    expect(startTimes(mesh)).toEqual(["03-29T01:00"]);
    expect(await mesh.job(id)).toMatchObject({ state: "scheduled", nextRunAt: "2026-03-30T00:30:00.000Z" });
  });

  it("runs once on the night daylight saving time ends, despite a restart (nomad#5410)", async () => {
    const mesh = await start(
      { cron: "30 2 * * *", timeZone: "Europe/Berlin" },
      { at: "2026-10-25T00:00:00Z" },
    );
    await mesh.clock.advance(70 * MINUTE_MS);
    await mesh.kill("pi-a");
    await mesh.boot("pi-a");
    await mesh.clock.advance(2 * HOUR_MS);
    expect(startTimes(mesh)).toEqual(["10-25T00:30"]);
  });

  it("runs once, and records the gap, when the clock jumps from 1970", async () => {
    const mesh = await start({ cron: "*/5 * * * *" }, { at: "1970-01-01T00:00:01Z" });
    mesh.setTime(Date.parse("2026-06-01T12:01:00Z"));
    await mesh.clock.advance(45_000);
    expect(mesh.started).toMatchObject([
      { request: { env: { PI_CONTROLLER_SCHEDULED_FOR: "2026-06-01T12:00:00.000Z" } } },
    ]);
    const skipped = (await mesh.runs(id)).filter(({ state }) => state === "skipped");
    expect(skipped).toHaveLength(20);
    expect(skipped.at(-1)?.reason).toContain("all later runs before 2026-06-01T12:00");
  });

  it("does not repeat a run after the clock temporarily resets to 1970", async () => {
    const mesh = await start({ cron: "*/5 * * * *" });
    await mesh.clock.advance(6 * MINUTE_MS);
    mesh.node("pi-a").timeBasis = "unknown";
    mesh.setTime(0);
    await mesh.clock.advance(20 * MINUTE_MS);
    mesh.node("pi-a").timeBasis = "mesh";
    mesh.setTime(Date.parse("2026-01-01T00:04:00Z"));
    await mesh.clock.advance(7 * MINUTE_MS);
    expect(await history(mesh)).toEqual(["00:05 succeeded", "00:10 succeeded"]);
  });

  it("resumes after a clock that was years ahead is corrected", async () => {
    const mesh = await start({ cron: "*/5 * * * *" }, { at: "2036-01-01T00:00:00Z" });
    await mesh.clock.advance(6 * MINUTE_MS);
    mesh.setTime(Date.parse("2026-06-01T12:01:00Z"));
    await mesh.clock.advance(10 * MINUTE_MS);
    expect(startTimes(mesh)).toEqual(["01-01T00:05", "06-01T12:05", "06-01T12:10"]);
    expect(mesh.events.filter(({ type }) => type === "jobs.job.clock-corrected")).toHaveLength(1);
  });

  it("runs the times that a clock which jumped ahead and back has recorded as missed", async () => {
    const mesh = await start({ cron: "*/5 * * * *" });
    mesh.setTime(Date.parse("2028-06-01T12:01:00Z"));
    await mesh.clock.advance(MINUTE_MS);
    mesh.setTime(Date.parse("2026-01-01T00:01:00Z"));
    await mesh.clock.advance(10 * MINUTE_MS);
    expect(startTimes(mesh)).toEqual(["06-01T12:01", "01-01T00:05", "01-01T00:10"]);
    expect(await mesh.job(id)).toMatchObject({ latestRuns: [{ scheduledFor: "2026-01-01T00:10:00.000Z" }] });
  });

  it.each([
    ["run-once", "00:20 succeeded"],
    ["skip", "00:20 skipped"],
  ] as const)("records every missed run, with the policy %s (dkron#798)", async (missed, last) => {
    const mesh = await start({ cron: "*/10 * * * *", missed });
    mesh.powerOff("pi-a");
    await mesh.clock.advance(25 * MINUTE_MS);
    await mesh.boot("pi-a");
    await mesh.clock.advance(6 * MINUTE_MS);
    expect(await history(mesh)).toEqual(["00:10 skipped", last, "00:30 succeeded"]);
    expect(mesh.events.map(({ type }) => type)).toContain("jobs.run.skipped");
  });

  it.each([
    ["skip", ["00:10 succeeded", "00:20 skipped", "00:30 skipped"]],
    ["queue", ["00:10 succeeded", "00:20 skipped", "00:30 running"]],
    ["replace", ["00:10 cancelled", "00:20 cancelled", "00:30 running"]],
  ] as const)("follows the overlap policy %s across a restart (dkron#1569)", async (overlap, expected) => {
    const mesh = await start({ cron: "*/10 * * * *", overlap, missed: "skip" }, { seconds: 25 * 60 });
    await mesh.clock.advance(15 * MINUTE_MS);
    await mesh.kill("pi-a");
    await mesh.boot("pi-a");
    await mesh.clock.advance(22 * MINUTE_MS);
    expect(await history(mesh)).toEqual(expected);
    expect(mesh.started.filter(({ overlaps }) => overlaps > 0)).toEqual([]);
  });

  it("is not blocked by a run that was lost in a power cut (dkron#349)", async () => {
    const mesh = await start({ cron: "*/10 * * * *" }, { seconds: 120 });
    await mesh.clock.advance(11 * MINUTE_MS);
    mesh.powerOff("pi-a");
    await mesh.clock.advance(9.5 * MINUTE_MS);
    await mesh.boot("pi-a");
    await mesh.clock.advance(13 * MINUTE_MS);
    expect(await history(mesh)).toEqual(["00:10 lost", "00:20 succeeded", "00:30 succeeded"]);
  });

  it("can be paused, triggered, resumed and deleted", async () => {
    const mesh = await start({ cron: "*/10 * * * *" });
    expect(await mesh.call(pauseJob, { id })).toMatchObject({ state: "paused", nextRunAt: null });
    await mesh.clock.advance(25 * MINUTE_MS);
    expect(await mesh.call(triggerJob, { id })).toMatchObject({ name: id, kind: "once" });
    await mesh.call(resumeJob, { id });
    await mesh.clock.advance(10 * MINUTE_MS);
    expect(await history(mesh)).toEqual(["triggered succeeded", "00:30 succeeded"]);
    await mesh.call(deleteJob, { id });
    await mesh.clock.advance(20 * MINUTE_MS);
    expect(startTimes(mesh)).toEqual(["01-01T00:25", "01-01T00:30"]);
    expect(mesh.edits.all()).toMatchObject([{ content: null }]);
    expect(mesh.problems).toEqual([]);
  });
});

describe("a schedule in a mesh", () => {
  it("keeps its time zone when other nodes take over (nomad#2721)", async () => {
    const mesh = await JobMesh.start([...ABC, "pi-d"]);
    await mesh.submit({
      name: id,
      command: ["true"],
      schedule: { cron: "0 6,7,8 * * *", timeZone: "Asia/Kolkata" },
    });
    for (let hour = 0; hour < 3; hour++) {
      await mesh.clock.advance(HOUR_MS);
      mesh.powerOff(mesh.started.at(-1)?.node ?? "");
    }
    expect(startTimes(mesh)).toEqual(["01-01T00:30", "01-01T01:30", "01-01T02:30"]);
  });

  it("allows overlapping runs on named nodes", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const schedule = { cron: "* * * * *", overlap: "allow" } as const;
    await mesh.submit({ name: id, command: ["sleep", "90"], placement: { kind: "all" }, schedule });
    await mesh.clock.advance(190_000);
    expect(await history(mesh)).toEqual(["00:01 succeeded", "00:02 running", "00:03 running"]);
  });

  it("respects maxParallel on every scheduled run", async () => {
    const mesh = await JobMesh.start(ABC);
    const schedule = { cron: "*/5 * * * *" };
    await mesh.submit({
      name: id,
      command: ["sleep", "40"],
      placement: { kind: "all" },
      schedule,
      maxParallel: 1,
    });
    await mesh.clock.advance(14 * MINUTE_MS);
    expect(mesh.started.map(({ node, overlaps }) => `${node} ${overlaps}`)).toEqual(
      [...ABC, ...ABC].map((node) => `${node} 0`),
    );
  });
});

describe("a service", () => {
  const SERVICE = { name: id, command: ["sleep", "infinity"], service: true };
  const running = (mesh: JobMesh) =>
    mesh.nodes.flatMap(({ name }) =>
      mesh.machine(name).runner.running.map(({ env }) => `${name}${env?.["V"] ?? ""}`),
    );

  it("restarts with exponential backoff", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    await mesh.submit({ ...SERVICE, command: ["true"], retryDelayMs: 0 });
    await mesh.clock.advance(20_000);
    expect(mesh.started.map(({ at }) => at.slice(17, 19))).toEqual(["00", "01", "03", "07", "15"]);
  });

  it.each(["all", "anywhere"] as const)(
    "placed on %s shows how often it has crashed, and its next start",
    async (kind) => {
      const mesh = await JobMesh.start(["pi-a"]);
      mesh.behaviourOf = () => ({ exitCode: 3, durationMs: 10 });
      await mesh.submit({ ...SERVICE, placement: { kind }, retryDelayMs: MINUTE_MS });
      await mesh.clock.advance(4 * MINUTE_MS);
      expect(await mesh.job(id)).toMatchObject({
        state: "waiting",
        reason: "pi-a: failed 3 times in a row (exited with code 3)",
        nextRunAt: expect.stringContaining("T00:07:00"),
        latestRuns: [{ restart: { count: 3, exitCode: 3 } }],
      });
    },
  );

  it.each(["all", "anywhere"] as const)(
    "placed on %s skips its backoff when a user restarts it",
    async (kind) => {
      const mesh = await JobMesh.start(["pi-a"]);
      await mesh.submit({ ...SERVICE, command: ["false"], placement: { kind }, retryDelayMs: 4 * MINUTE_MS });
      await mesh.clock.advance(10_000);
      await mesh.call(cancelJob, { id });
      await mesh.clock.advance(10_000);
      expect(mesh.started).toHaveLength(2);
    },
  );

  it("runs on the right nodes after label changes, updates, a pause and a reboot", async () => {
    const mesh = await JobMesh.start(ABC);
    const spec = { ...SERVICE, placement: { kind: "selector", selector: "pump" } } as const;
    const after = async (change: Promise<unknown> | undefined) => {
      await change;
      await mesh.clock.advance(35_000);
      return running(mesh);
    };
    await mesh.describe("pi-a", { labels: { pump: "" } });
    expect(await after(mesh.submit(spec))).toEqual(["pi-a"]);
    await mesh.describe("pi-a", { labels: {} });
    await mesh.describe("pi-b", { labels: { pump: "" } });
    expect(await after(undefined)).toEqual(["pi-b"]);
    expect(await after(mesh.submit({ ...spec, env: { V: "2" } }))).toEqual(["pi-b2"]);
    expect(await after(mesh.call(pauseJob, { id }))).toEqual([]);
    expect(await after(mesh.call(resumeJob, { id }))).toEqual(["pi-b2"]);
    expect(await after(mesh.call(cancelJob, { id }))).toEqual(["pi-b2"]);
    mesh.powerOff("pi-b");
    expect(await after(mesh.boot("pi-b"))).toEqual(["pi-b2"]);
    expect(await after(mesh.submit({ ...SERVICE, needs: { labels: "pump" } }))).toEqual(["pi-b"]);
    expect(await after(mesh.submit({ ...SERVICE, placement: { kind: "all" } }))).toEqual(ABC);
    expect(await after(mesh.call(deleteJob, { id }))).toEqual([]);
    expect(mesh.problems).toEqual([]);
  });

  it("never runs on two nodes at once during an update or a failover", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.submit(SERVICE);
    await mesh.clock.advance(MINUTE_MS);
    await mesh.submit({ ...SERVICE, env: { V: "2" } });
    await mesh.clock.advance(MINUTE_MS);
    mesh.setCutOff(mesh.started.at(-1)?.node ?? "", true);
    await mesh.clock.advance(MINUTE_MS);
    expect(mesh.started.map(({ overlaps }) => overlaps)).toEqual([0, 0, 0]);
    expect(running(mesh)).toEqual([`${mesh.started[2]?.node}2`]);
    expect(await mesh.job(id)).toMatchObject({ state: "running" });
  });
});

it("catches up on missed runs on a node that was down, but not on one that just joined", async () => {
  const mesh = await JobMesh.start(["pi-a", "away"]);
  await mesh.kill("away");
  await mesh.submit({
    name: id,
    command: ["true"],
    placement: { kind: "all" },
    schedule: { cron: "1,2 * * * *" },
  });
  await mesh.clock.advance(3 * MINUTE_MS);
  await mesh.boot("away");
  await mesh.add("new");
  await mesh.clock.advance(15_000);
  expect(mesh.started.map(({ node }) => node)).toEqual(["pi-a", "pi-a", "away"]);
  expect((await mesh.runs(id)).map(({ nodeName }) => nodeName)).toEqual(["pi-a", "away", "pi-a", "away"]);
});
