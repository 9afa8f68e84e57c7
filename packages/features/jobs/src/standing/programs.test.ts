import { MINUTE_MS } from "@pi-controller/schema";
import { beforeEach, expect, it, vi } from "vitest";
import { deleteJob, listJobs, pauseJob } from "../contract/index.ts";
import { MAX_STANDING_JOBS } from "../contract/jobs.ts";
import { JobMesh } from "../testing/job-mesh.ts";

const id = "task";
const script = `#${"long ".repeat(6_000)}`;

let mesh: JobMesh;

const submit = (name = id) =>
  mesh.submit({ name, script, placement: { kind: "all" }, schedule: { cron: "0 0 1 7 *" } });
const scriptAt = (node: string) => mesh.scheduler(node).standingJobs()[0]?.spec.script;
const recordLength = () => JSON.stringify(mesh.edits.records.all()).length;

beforeEach(async () => {
  mesh = await JobMesh.start(["pi-a", "pi-b", "pi-c"]);
});

it("a long script reaches all nodes without entering the mesh document", async () => {
  await submit();
  await mesh.clock.advance(1_000);
  expect([scriptAt("pi-b"), scriptAt("pi-c")]).toEqual([script, script]);
  expect(recordLength()).toBeLessThan(4_000);
});

it("a node that was off gets a long script while the node that saved it is off", async () => {
  await mesh.submit({ name: id, command: ["true"], schedule: { cron: "0 0 1 7 *" } });
  await mesh.clock.advance(1_000);
  await mesh.kill("pi-c");
  await submit();
  await mesh.clock.advance(1_000);
  await mesh.kill("pi-a");
  await mesh.boot("pi-c");
  await mesh.clock.advance(MINUTE_MS);
  expect(scriptAt("pi-c")).toBe(script);
});

it("a node that has lost its job database gets a long script back without the others", async () => {
  await submit();
  await mesh.clock.advance(1_000);
  for (const node of ["pi-a", "pi-b", "pi-c"]) await mesh.kill(node);
  delete mesh.machine("pi-c").database;
  await mesh.boot("pi-c");
  await mesh.clock.advance(1_000);
  expect(scriptAt("pi-c")).toBe(script);
});

it("a node that has lost its copy of a long script can pause the job without the others", async () => {
  await submit();
  await mesh.clock.advance(1_000);
  for (const node of ["pi-a", "pi-b", "pi-c"]) await mesh.kill(node);
  mesh.machine("pi-c").texts.clear();
  await mesh.boot("pi-c");
  await mesh.call(pauseJob, { id }, { at: "pi-c" });
  expect(mesh.scheduler("pi-c").standingJobs()).toMatchObject([{ state: "paused", spec: { script } }]);
});

it("a node does not accept another text in place of a long script", async () => {
  await mesh.kill("pi-c");
  await submit();
  for (const node of ["pi-a", "pi-b"])
    mesh.scheduler(node).standing.programs.textOf = () => '{"script":"evil"}';
  await mesh.boot("pi-c");
  await mesh.clock.advance(5_000);
  expect(mesh.scheduler("pi-c").standingJobs()).toEqual([]);
});

it("a long script that has lost a conflict is shown whole on any node, and can be restored there", async () => {
  mesh.partition(["pi-b"]);
  await submit();
  await mesh.clock.advance(1_000);
  await mesh.submit({ name: id, command: ["true"], schedule: { cron: "0 0 1 7 *" } }, "pi-b");
  mesh.heal();
  await mesh.clock.advance(20_000);
  const [conflict] = await mesh.conflicts("pi-c");
  expect(conflict?.lost.content).toMatchObject({ script });
  await mesh.run(Promise.resolve(conflict?.restore?.(mesh.caller({ at: "pi-c" }), undefined)));
  await mesh.clock.advance(1_000);
  expect(scriptAt("pi-b")).toBe(script);
});

it("deleting a job removes its long text from every node", async () => {
  await submit();
  await mesh.clock.advance(1_000);
  expect(mesh.machine("pi-b").texts.size).toBe(1);
  await mesh.call(deleteJob, { id });
  await mesh.clock.advance(1_000);
  expect(mesh.nodes.map(({ name }) => mesh.machine(name).texts.size)).toEqual([0, 0, 0]);
});

it("listing and editing jobs does not read the long scripts of others", async () => {
  mesh = await JobMesh.start(["pi-a"]);
  for (let number = 0; number < MAX_STANDING_JOBS / 2; number++) await submit(`job${number}`);
  const reads = vi.spyOn(mesh.machine("pi-a").database ?? expect.fail("No database"), "all");
  await mesh.call(listJobs, {});
  await submit("job0");
  await mesh.clock.advance(1_000);
  expect(reads).toHaveBeenCalled();
  expect(reads.mock.calls.filter(([query]) => /^SELECT.*\btext\b/.test(query))).toEqual([]);
});
