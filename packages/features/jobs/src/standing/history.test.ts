import { sampleNodeId } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { beforeEach, describe, expect, it, vi } from "vitest";
import {
  deleteJob,
  jobResource,
  jobSpecSchema,
  pauseJob,
  READ_JOB_CONTENTS,
  resumeJob,
  submitJob,
} from "../contract/index.ts";
import { SENSOR_VARIABLE } from "../contract/sensor-jobs.ts";
import { JobMesh } from "../testing/job-mesh.ts";

const { history, undo } = jobResource.procedures;
const name = "task";
const SERVICE = { name, command: ["sleep", "infinity"], service: true, placement: { kind: "all" as const } };

let mesh: JobMesh;

beforeEach(async () => {
  mesh = await JobMesh.start(["pi-a", "pi-b"]);
});

/** Submits the service on the other side of a split first. */
async function conflictWonBy(submit: () => Promise<unknown>) {
  mesh.partition(["pi-b"]);
  await mesh.submit(SERVICE, "pi-b");
  await mesh.clock.advance(1_000);
  await submit();
  mesh.heal();
  await mesh.clock.advance(20_000);
  return (await mesh.conflicts("pi-a"))[0] ?? expect.fail("No conflict");
}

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
    const conflict = await conflictWonBy(submitAsEve);
    await expect(conflict.discard(mesh.caller({}))).rejects.toThrow("has commands from eve");
  });

  /** Eve signs a revision that no procedure would make. */
  async function craft(fields: object): Promise<void> {
    await submitAsEve();
    const edit = mesh.edits.all()[0] ?? expect.fail("No edit");
    const changes = { version: edit.version + 1, content: { ...edit.content, ...fields } };
    await mesh.edits.put(mesh.edits.altered(edit, changes, "eve"));
    await mesh.clock.advance(1_000);
  }

  it.each([
    { paused: false, untrustedAuthor: "eve" },
    { paused: true, untrustedAuthor: "ada" },
  ])("does not get them from an undo to a revision with %j", async (fields) => {
    await craft(fields);
    await mesh.call(deleteJob, { id: name });
    await expect(mesh.call(undo, { name })).rejects.toThrow("has commands from eve");
  });

  it("needs a takeover even if it names the admin as its author", async () => {
    await craft({ paused: true, untrustedAuthor: "ada" });
    await expect(mesh.call(resumeJob, { id: name })).rejects.toThrow("has commands from eve");
  });

  it("needs a takeover by the admin whom it names, after another admin has paused it", async () => {
    await craft({ paused: false, untrustedAuthor: "bob" });
    await mesh.call(pauseJob, { id: name });
    await expect(mesh.call(resumeJob, { id: name }, { user: "bob" })).rejects.toThrow(
      "has commands from eve",
    );
  });
});

it("does not start what a stolen node has signed in a user's name when that user discards a conflict", async () => {
  const node = "node-id-stolen";
  const context = mesh.users.signer("ada", { node, now: () => mesh.clock.now() });
  const conflict = await conflictWonBy(() =>
    mesh.call(submitJob, { ...SERVICE, command: ["steal"] }, { context }),
  );
  mesh.users.removeNode(node);
  await expect(conflict.discard(mesh.caller({}))).rejects.toThrow("no valid signature from ada");
});

it("shows a conflict only to those who may read a job's command", async () => {
  const conflict = await conflictWonBy(() => mesh.submit({ ...SERVICE, command: ["true"] }));
  expect(conflict.right).toEqual(READ_JOB_CONTENTS);
});

it("refuses an undo by a user who may run jobs, but not read their commands", async () => {
  mesh.users.setRights("eve", ({ verb }) => verb !== "get");
  await mesh.submit(SERVICE);
  await mesh.call(deleteJob, { id: name });
  await expect(mesh.call(undo, { name }, { user: "eve" })).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
  });
});

describe("an undo is refused like a submission", () => {
  it.each([
    ["is not a member", { placement: { kind: "nodes", nodes: [sampleNodeId(9)] } }],
    ["Invalid job", { role: "gardener" }],
  ])("with the message %s", async (message, fields) => {
    const job = {
      name,
      spec: jobSpecSchema.parse({ ...SERVICE, ...fields }),
      paused: false,
      correlationId: "test",
    };
    await mesh.run(mesh.scheduler("pi-a").standing.save(name, job, mesh.caller()));
    await mesh.submit(SERVICE);
    await expect(mesh.call(undo, { name })).rejects.toThrow(message);
  });

  it("if a cluster has the job's name", async () => {
    mesh.machine("pi-a").ports = {
      requireNotInCluster: () => Promise.reject(new MeshError("FAILED_PRECONDITION", "It cannot move")),
    };
    await mesh.restart("pi-a");
    await mesh.submit(SERVICE);
    await mesh.call(deleteJob, { id: name });
    await expect(mesh.call(undo, { name })).rejects.toThrow("cannot move");
  });
});
