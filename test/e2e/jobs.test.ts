// Jobs on five machines with the Debian package, judged by what the jobs themselves have recorded.
import { hasJobEnded, type Job, type JobSpecInput, type OutputPage } from "@pi-controller/jobs/contract";
import type { Voters } from "@pi-controller/locks/contract";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { askItself, commandOver } from "../support/machines/installed-peer.ts";
import {
  exclusionViolations,
  holdJobs,
  installWitness,
  releaseJobs,
  type WitnessedRun,
  witnessedCommand,
  witnessedRuns,
} from "../support/machines/job-witness.ts";
import type { Machine } from "../support/machines/machine.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { BUSYBOX_IMAGE, importTestImage, withPodman } from "../support/machines/podman.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const NAMES = ["pi-a", "pi-b", "pi-c", "pi-d", "pi-e"];
const PREPARED_WITHIN_MS = 900_000;
const TEST_WITHIN_MS = 900_000;
const PATIENTLY = { withinMs: 240_000, everyMs: 500 };
/** Every rescheduling waits this long, but a shorter lease could expire on a healthy node of an overloaded computer. */
const LEASE_MS = 20_000;

interface Submitted {
  readonly id: string;
  readonly name: string;
}

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let mesh: MachineMesh;
let nodeIds: ReadonlyMap<string, string>;

describe.skipIf(skipWithout(capabilities.machines))(
  "jobs on five machines",
  { timeout: TEST_WITHIN_MS },
  () => {
    beforeAll(async () => {
      mesh = await startMachineMesh(cleanup, NAMES, { kubernetes: false, withLayers: withPodman });
      await Promise.all(mesh.machines.map(installWitness));
      const { items } = await mesh.command<NodePage>("GET", "nodes");
      nodeIds = new Map(items.map(({ id, name }) => [name, id]));
      // The first use of a lock chooses the voters.
      await waitFor(
        "a lock",
        () => mesh.command("POST", "locks/first-use/acquire", { ttlMs: 1_000 }),
        PATIENTLY,
      );
    }, PREPARED_WITHIN_MS);

    afterEach(() => releaseJobs(mesh.machines.filter(({ isOn }) => isOn)));

    it("keep running, with their output, while their peer is killed and restarts", async () => {
      const machine = mesh.machine("pi-e");
      await label(machine, "restarts");
      holdJobs([machine]);
      const jobs = [
        await submit("restart-pinned", { placement: { kind: "nodes", nodes: [nodeOf(machine)] } }),
        await submit("restart-movable", { needs: { labels: "restarts" }, leaseMs: 300_000 }),
      ];
      await waitUntilHeld(jobs);

      const before = await bootEpochOf(machine);
      await signalPeer(machine, "KILL");
      await waitFor("the peer is back", async () => (await bootEpochOf(machine)) > before, PATIENTLY);
      releaseJobs([machine]);

      expect(await waitUntilEnded(jobs)).toMatchObject([{ state: "succeeded" }, { state: "succeeded" }]);
      for (const job of jobs) {
        const runs = runsOf([job]);
        expect(runs).toMatchObject([{ state: "end" }]);
        expect(await outputOf(job, runs[0] as WitnessedRun)).toBe(`${job.name} started\n${job.name} ended\n`);
      }
    });

    it("are gone from a frozen peer's machine before their replacements start, containers included", async () => {
      const [frozen, spare] = [mesh.machine("pi-b"), mesh.machine("pi-c")];
      await Promise.all([importTestImage(frozen), importTestImage(spare), label(frozen, "freezes")]);
      holdJobs([frozen, spare]);
      const needs = { labels: "freezes" };
      const jobs = [
        await submit("frozen-unit", { needs }),
        await submit("frozen-container", { needs, image: BUSYBOX_IMAGE }),
      ];
      await waitUntilHeld(jobs);
      await label(spare, "freezes");

      await waitUntilWhole();
      await signalPeer(frozen, "STOP");
      try {
        await waitUntilHeld(jobs, [spare]);
        expect((await frozen.attempt(["pgrep", "--full", "witness frozen-"])).stdout).toBe("");
      } finally {
        await signalPeer(frozen, "CONT");
      }
      releaseJobs([frozen, spare]);

      expect(await waitUntilEnded(jobs)).toMatchObject([{ state: "succeeded" }, { state: "succeeded" }]);
      const runs = runsOf(jobs);
      expect(exclusionViolations(runs)).toEqual([]);
      expect(runs.filter(({ state }) => state === "end").map(({ machine }) => machine.name)).toEqual([
        "pi-c",
        "pi-c",
      ]);
    });
  },
);

/** Waits until all five nodes are working voters, so that locks survive the loss of two. */
async function waitUntilWhole(): Promise<void> {
  const isWhole = async () => {
    const { summary, toleratedFailures } = await mesh.command<Voters>("GET", "lock-voters");
    if (toleratedFailures < 2) throw new Error(summary);
    return true;
  };
  await waitFor("two voters may fail", isWhole, PATIENTLY);
}

async function submit(name: string, spec: JobSpecInput): Promise<Submitted> {
  const { id } = await mesh.command<Job>("POST", "jobs", {
    name,
    command: witnessedCommand(name),
    leaseMs: LEASE_MS,
    startWithinMs: TEST_WITHIN_MS,
    ...spec,
  });
  return { id, name };
}

function runsOf(jobs: readonly Submitted[], machines: readonly Machine[] = mesh.machines): WitnessedRun[] {
  return witnessedRuns(machines).filter((run) => jobs.some(({ name }) => name === run.name));
}

async function waitUntilHeld(jobs: readonly Submitted[], machines?: readonly Machine[]): Promise<void> {
  const notHeld = () => {
    const held = runsOf(jobs, machines).filter(({ state }) => state === "alive");
    return jobs.filter((job) => !held.some(({ name }) => name === job.name)).map(({ name }) => name);
  };
  await expect.poll(notHeld, { timeout: PATIENTLY.withinMs, interval: PATIENTLY.everyMs }).toEqual([]);
}

/** @returns the mesh's reports, in the order of the jobs */
async function waitUntilEnded(jobs: readonly Submitted[]): Promise<Job[]> {
  const reports: Job[] = [];
  for (const { id, name } of jobs) {
    const report = async () => {
      const job = await mesh.command<Job & { unreachable: unknown[] }>("GET", `jobs/${id}`);
      if (hasJobEnded(job) && job.unreachable.length === 0) return job;
      throw new Error(JSON.stringify(job));
    };
    reports.push(await waitFor(`${name} has ended`, report, PATIENTLY));
  }
  return reports;
}

async function outputOf(job: Submitted, run: WitnessedRun): Promise<string> {
  const { chunks } = await get<OutputPage>(`jobs/${job.id}/runs/${run.id}/output`);
  return chunks.map(({ base64 }) => Buffer.from(base64, "base64").toString()).join("");
}

/** Repeats a request that fails, as one can while the mesh is overloaded. */
function get<Answer extends object>(path: string): Promise<Answer> {
  return waitFor(path, () => mesh.command<Answer>("GET", path), PATIENTLY);
}

/** Replaces a node's labels with these keys. */
async function label(machine: Machine, ...keys: readonly string[]): Promise<void> {
  const labels = Object.fromEntries(keys.map((key) => [key, "yes"]));
  await mesh.command("PUT", `nodes/${nodeOf(machine)}`, { labels });
}

function nodeOf({ name }: Machine): string {
  return nodeIds.get(name) ?? name;
}

async function bootEpochOf(machine: Machine): Promise<number> {
  return (await commandOver(askItself(machine), mesh.access)<{ bootEpoch: number }>("GET", "mesh")).bootEpoch;
}

function signalPeer(machine: Machine, signal: "KILL" | "STOP" | "CONT"): Promise<string> {
  return machine.run(["systemctl", "kill", "--kill-whom=main", `--signal=${signal}`, "pi-controller"]);
}
