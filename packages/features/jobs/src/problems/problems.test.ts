import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type JobSpecInput, pauseJob, submitJob, triggerJob } from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { specOf } from "../sensors/sensor-job.ts";
import { JobMesh } from "../testing/job-mesh.ts";
import { jobProblemSource } from "./problem-source.ts";

const id = "task";
const FAILING = { name: id, command: ["false"] };
const EVERY_MINUTE = { schedule: { cron: "* * * * *" } };

/** A mesh in which a failing job was submitted 70 seconds ago. */
async function meshWith(spec: Partial<JobSpecInput>, names = ["a", "b"]): Promise<JobMesh> {
  const mesh = await JobMesh.start(names);
  await mesh.submit({ ...FAILING, ...spec });
  await mesh.clock.advance(70_000);
  return mesh;
}

function problemsIn(mesh: JobMesh): Problem[] {
  return mesh.peers.flatMap(({ features }) => features.jobs.scheduler.problems());
}

function titlesIn(mesh: JobMesh): string[] {
  return [...new Set(problemsIn(mesh).map(({ title }) => title))];
}

function incidentsIn(mesh: JobMesh): string[] {
  const loader = {
    checkDamagedCopy: async () => {},
    damagedCopy: undefined,
    failure: undefined,
    loaded: undefined,
  };
  const source = jobProblemSource(mesh.peer("a").contextOf(manifest), loader);
  return [...new Set(mesh.events.flatMap((event) => source.incidentOf?.(event)?.title ?? []))];
}

describe.each(["all", "anywhere"] as const)("with the placement %s,", (kind) => {
  const placement = { kind };

  it("a failed schedule is listed until a later run has succeeded", async () => {
    const mesh = await meshWith({ ...EVERY_MINUTE, placement });
    mesh.behaviourOf = () => ({ durationMs: 30_000 });
    await mesh.clock.advance(MINUTE_MS);
    expect(titlesIn(mesh)).toEqual(["The job task failed"]);
    await mesh.clock.advance(30_000);
    expect(titlesIn(mesh)).toEqual([]);
  });

  it("a run that was started by hand counts as the last run, also in a large mesh", async () => {
    const mesh = await meshWith({ schedule: { cron: "0 12 * * *" }, placement }, "abcdefg".split(""));
    for (const exitCode of [1, 0, 1, 0, 1, 0]) {
      mesh.behaviourOf = () => ({ exitCode });
      await mesh.call(triggerJob, { id }, { at: exitCode === 0 ? "a" : "b" });
      await mesh.clock.advance(5_000);
      expect(titlesIn(mesh)).toHaveLength(exitCode);
    }
  });

  it("an attempt that will be retried is not listed", async () => {
    const mesh = await meshWith({ ...EVERY_MINUTE, placement, retries: 1, retryDelayMs: 20_000 });
    expect(titlesIn(mesh)).toEqual([]);
    await mesh.clock.advance(20_000);
    expect(titlesIn(mesh)).toEqual(["The job task failed"]);
  });

  it("a crashing service is listed until it stays up", async () => {
    const mesh = await meshWith({ service: true, placement });
    expect(titlesIn(mesh)).toEqual(["The job task keeps crashing"]);
    mesh.behaviourOf = () => ({ durationMs: Number.POSITIVE_INFINITY });
    await mesh.clock.advance(4 * MINUTE_MS);
    expect(titlesIn(mesh)).toEqual([]);
  });

  it("a service that lacks its serial port is listed until that is plugged in", async () => {
    const needs = { serialPorts: ["/dev/ttyUSB0"] };
    const mesh = await meshWith({ service: true, placement, needs, command: ["sleep", "infinity"] }, ["a"]);
    expect(problemsIn(mesh)).toMatchObject([{ text: expect.stringContaining("ttyUSB0") }]);
    mesh.machine("a").runner.deviceFiles.add("/dev/ttyUSB0");
    await mesh.clock.advance(4 * MINUTE_MS);
    expect(titlesIn(mesh)).toEqual([]);
  });
});

it("does not list a paused job", async () => {
  const mesh = await meshWith(EVERY_MINUTE);
  await mesh.call(pauseJob, { id });
  await mesh.clock.advance(1_000);
  expect(titlesIn(mesh)).toEqual([]);
});

it("blames a node that is down for its service, until the node is back", async () => {
  const mesh = await meshWith({ service: true, placement: { kind: "all" }, command: ["sleep", "infinity"] });
  mesh.powerOff("b");
  expect(problemsIn(mesh)).toMatchObject([{ causes: [nodeProblemKey(mesh.node("b").id)], isMeshWide: true }]);
  await mesh.boot("b");
  await mesh.clock.advance(20_000);
  expect(titlesIn(mesh)).toEqual([]);
});

it("lists a suspension instead of the runs that it prevents", async () => {
  const mesh = await JobMesh.start(["a"]);
  const context = mesh.users.signer("ada", { node: "node-id-stolen", now: () => mesh.clock.now() });
  await mesh.call(submitJob, { ...FAILING, ...EVERY_MINUTE }, { context });
  mesh.users.removeNode("node-id-stolen");
  await mesh.clock.advance(70_000);
  expect(titlesIn(mesh)).toEqual(["The job task is suspended"]);
});

it("does not list a one-off command that has failed", async () => {
  const mesh = await meshWith({});
  expect([titlesIn(mesh), incidentsIn(mesh)]).toEqual([[], []]);
});

it("makes an incident of a one-off job that no node took in time", async () => {
  const mesh = await meshWith({ needs: { labels: "room=attic" }, startWithinMs: 10_000 });
  expect(incidentsIn(mesh)).toEqual(["The job task never ran"]);
});

it("calls the job of a device that device's script", async () => {
  const mesh = await JobMesh.start(["a"]);
  mesh.behaviourOf = () => ({ exitCode: 1 });
  const hardware = { busDevices: [], serialPorts: [], deviceFiles: [], gpios: [] };
  const times = { intervalSeconds: 30, timeoutSeconds: 15 };
  const node = mesh.peer("a").contextOf(manifest).nodes.self;
  await mesh.submit(
    specOf({ sensor: "tank", node, command: "false", mode: undefined, ...times, ...hardware }, []),
  );
  await mesh.clock.advance(70_000);
  expect(titlesIn(mesh)).toEqual(["The script of tank keeps crashing"]);
});
