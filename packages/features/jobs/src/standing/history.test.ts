import { beforeEach, describe, expect, it, vi } from "vitest";
import { deleteJob, jobResource, pauseJob, submitJob } from "../contract/index.ts";
import { SENSOR_VARIABLE } from "../contract/sensor-jobs.ts";
import { JobMesh } from "../testing/job-mesh.ts";

const { history, undo } = jobResource.procedures;
const name = "task";
const SERVICE = { name, command: ["sleep", "infinity"], service: true, placement: { kind: "all" as const } };

let mesh: JobMesh;

beforeEach(async () => {
  mesh = await JobMesh.start(["pi-a", "pi-b"]);
});

it("runs a deleted service again after an undo", async () => {
  await mesh.submit(SERVICE);
  await mesh.call(deleteJob, { id: name });
  await mesh.clock.advance(20_000);
  await mesh.call(undo, { name }, { at: "pi-b" });
  await mesh.clock.advance(20_000);
  expect(mesh.machine("pi-a").runner.running).toHaveLength(1);
});

it("shows the history only to those who may read a job's command", async () => {
  await mesh.submit(SERVICE);
  expect((await mesh.call(history, { name })).items).toMatchObject([{ spec: { command: SERVICE.command } }]);
  await expect(mesh.call(history, { name }, { user: "operator" })).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
  });
});

it.each([
  ["Its long script or environment is gone", { script: `#${"long ".repeat(6_000)}` }],
  ["It ran a device's command", { env: { [SENSOR_VARIABLE]: "meter" } }],
  ["Its secrets have been erased", { secrets: { KEY: "hunter2" } }],
])("refuses to undo a deletion, and says: %s", async (reason, fields) => {
  const binding = { names: ["KEY"], digest: "a".repeat(64), keepers: [] };
  const secrets = {
    distribute: async () => binding,
    admit: vi.fn(),
    obtain: async () => ({ KEY: "hunter2" }),
  };
  mesh.machine("pi-a").ports = { attachments: { secrets, inputs: { fetch: async () => [] } } };
  await mesh.restart("pi-a");
  await mesh.submit({ ...SERVICE, ...fields });
  await mesh.call(deleteJob, { id: name });
  await mesh.clock.advance(1_000);
  await expect(mesh.call(undo, { name })).rejects.toThrow(reason);
});

describe("a job whose role exceeds its author's rights", () => {
  const submitAsEve = () => mesh.call(submitJob, { ...SERVICE, role: "operator" }, { user: "eve" });

  beforeEach(() => mesh.users.setRights("eve", ({ resource }) => resource !== "mesh"));

  it("does not get an admin's rights from the undo of a pause", async () => {
    await submitAsEve();
    await mesh.call(pauseJob, { id: name });
    await expect(mesh.call(undo, { name })).rejects.toThrow("has commands from eve");
    await mesh.call(undo, { name }, { user: "eve" });
  });

  it("does not get them when the admin discards a conflict", async () => {
    mesh.partition(["pi-b"]);
    await mesh.submit(SERVICE, "pi-b");
    await mesh.clock.advance(1_000);
    await submitAsEve();
    mesh.heal();
    await mesh.clock.advance(20_000);
    const [conflict] = await mesh.conflicts("pi-a");
    await expect(conflict?.discard(mesh.caller({}))).rejects.toThrow("has commands from eve");
  });
});
