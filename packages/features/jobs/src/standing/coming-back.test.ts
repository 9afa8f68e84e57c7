// A job that comes back on another node, where only the lock's note and the custodians tell of its last run.
import { rendezvousOrder, sleep } from "@pi-controller/runtime";
import { beforeEach, expect, it, vi } from "vitest";
import { deleteJob, jobResource, pauseJob, resumeJob } from "../contract/index.ts";
import { JobMesh } from "../testing/job-mesh.ts";

const NODES = ["pi-a", "pi-b", "pi-c", "pi-d", "pi-e"];
const name = "task";
const JOB = { name, command: ["sleep", "infinity"], needs: { labels: "pond" } };
const SERVICE = { ...JOB, service: true };

let mesh: JobMesh;
/** The first three are custodians of the job, and the last two are not. */
let nodes: [string, string, string, string, string];

beforeEach(async () => {
  mesh = await JobMesh.start(NODES);
  const ids = NODES.map((node) => mesh.node(node).id);
  nodes = rendezvousOrder(`${name}/custody/`, ids).map((id) => mesh.node(id).name) as typeof nodes;
});

/** Makes one node the only one that can run the job. */
async function allowOnly(node: string): Promise<void> {
  for (const each of NODES.filter((each) => mesh.isRunning(each)))
    await mesh.describe(each, { labels: each === node ? { pond: "" } : {} });
}

async function after(change: Promise<unknown>): Promise<void> {
  await change;
  await mesh.clock.advance(90_000);
}

const runs = async () => (await mesh.runs(name)).map(({ nodeName, state }) => `${state} on ${nodeName}`);
const endings = () =>
  mesh.events
    .map(({ type }) => type)
    .filter((type) => type.startsWith("jobs.run.") && type !== "jobs.run.started");

const remove = () => mesh.call(deleteJob, { id: name });
const undo = () => mesh.call(jobResource.procedures.undo, { name });

it.each([
  { how: "deleted and restored by an undo", end: remove, start: undo, isKept: false },
  { how: "deleted and submitted again", end: remove, start: () => mesh.submit(SERVICE), isKept: false },
  {
    how: "paused and resumed",
    end: () => mesh.call(pauseJob, { id: name }),
    start: () => mesh.call(resumeJob, { id: name }),
    isKept: true,
  },
])("reports no lost run for a service that is $how", async ({ end, isKept, start }) => {
  const [first, , , , second] = nodes;
  await allowOnly(first);
  await after(mesh.submit(SERVICE));
  await after(end());
  await allowOnly(second);
  await after(start());
  expect(await runs()).toEqual([...(isKept ? [`cancelled on ${first}`] : []), `running on ${second}`]);
  expect(endings()).toEqual(["jobs.run.cancelled"]);
});

it.each(["anywhere", "nodes"] as const)(
  "reports no lost run for a slowly stopping service that an edit moves (placement before: %s)",
  async (kind) => {
    const [first, , , , second] = nodes;
    const { runner } = mesh.machine(first);
    const stop = runner.stop.bind(runner);
    vi.spyOn(runner, "stop").mockImplementation((id) => sleep(mesh.clock, 8_000).then(() => stop(id)));
    await allowOnly(first);
    const placement = kind === "nodes" ? { kind, nodes: [mesh.node(first).id] } : { kind };
    await after(mesh.submit({ ...SERVICE, placement }));
    await mesh.describe(second, { labels: { shed: "" } });
    await after(mesh.submit({ ...SERVICE, needs: { labels: "shed" } }));
    expect(await runs()).toEqual([`cancelled on ${first}`, `running on ${second}`]);
    expect(endings()).toEqual(["jobs.run.cancelled"]);
  },
);

it("lists no run of a deleted service from a custodian that was off meanwhile", async () => {
  const [first, custodian, , , second] = nodes;
  await allowOnly(first);
  await after(mesh.submit(SERVICE));
  mesh.powerOff(custodian);
  await after(remove());
  await allowOnly(second);
  await after(undo());
  await after(mesh.boot(custodian));
  expect(await runs()).toEqual([`running on ${second}`]);
});

it("does not bring back the last run of a deleted schedule", async () => {
  const [first, , , , second] = nodes;
  await allowOnly(first);
  await after(mesh.submit({ ...JOB, schedule: { cron: "1 * * * *" } }));
  await after(remove());
  await allowOnly(second);
  await after(undo());
  await mesh.clock.advance(3_600_000);
  expect(await runs()).toEqual([`running on ${second}`]);
});

it("reports the lost run of a service that is edited while its node is down", async () => {
  const [, , , first, second] = nodes;
  await allowOnly(first);
  await after(mesh.submit(SERVICE));
  await allowOnly(second);
  mesh.powerOff(first);
  await after(mesh.submit({ ...SERVICE, env: { LEVEL: "2" } }));
  expect(await runs()).toEqual([`lost on ${first}`, `running on ${second}`]);
  expect(endings()).toEqual(["jobs.run.lost"]);
});
