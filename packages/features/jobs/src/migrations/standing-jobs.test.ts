import { beforeEach, expect, it } from "vitest";
import * as z from "zod";
import { jobSpecSchema, pauseJob, resumeJob } from "../contract/index.ts";
import { openJobDatabase } from "../history/database.ts";
import { digestOf } from "../model/definition.ts";
import { JobMesh } from "../testing/job-mesh.ts";

const id = "pump";

let mesh: JobMesh;

beforeEach(async () => {
  mesh = await JobMesh.start(["pi-a", "pi-b"]);
});

/** A service as 0.4.0 signed it. */
function formerService({
  revision = 1,
  state = "active",
  writer = "",
  signer = "ada",
  ...fields
}: Record<string, unknown> = {}) {
  const spec = {
    name: id,
    command: ["sleep", "infinity"],
    service: true,
    placement: { kind: "all" },
    ...fields,
  };
  const text = JSON.stringify({
    ...{ id, revision, state, targets: [], custodians: [], submittedBy: "ada", submittedAtMs: 1 },
    ...{ expiresAtMs: null, correlationId: "old", spec: jobSpecSchema.parse(spec) },
  });
  const lineage =
    writer === "" ? {} : { lineage: { writer, seen: { [String(writer)]: revision }, floor: 0 } };
  return { text, signature: `${String(signer)}/${digestOf(text)}`, ...lineage };
}

async function publish(record: object, name = "standing-jobs", key = id): Promise<void> {
  const records = mesh.node("pi-a").documents.mesh.collection({ name, schema: z.looseObject({}) });
  await mesh.run(records.put(key, { ...record }));
  await mesh.clock.advance(20_000);
}

const running = () => mesh.nodes.flatMap(({ name }) => mesh.machine(name).runner.running.map(() => name));

it("runs a service of 0.4.0, until a deletion of 0.4.0 arrives", async () => {
  await publish(formerService());
  expect(running()).toEqual(["pi-a", "pi-b"]);
  await publish(formerService({ revision: 2, state: "deleted" }));
  expect(running()).toEqual([]);
});

it("ignores a service of 0.4.0 that a member has altered", async () => {
  await publish({ ...formerService(), text: formerService({ asRoot: true }).text });
  expect(running()).toEqual([]);
});

it("ignores an active service of 0.4.0 that names another user than its signer", async () => {
  await publish(formerService({ signer: "eve" }));
  expect(running()).toEqual([]);
});

it("does not take a paused schedule of 0.4.0 for the own job of the user whom it names", async () => {
  mesh.users.setRights("eve", ({ resource }) => resource !== "mesh");
  const schedule = { service: false, schedule: { cron: "@daily" }, role: "admin" };
  await publish(formerService({ ...schedule, signer: "eve", state: "paused" }));
  await publish({ timeZone: "UTC" }, "zone-followers", `job/${id}`);
  await mesh.run(mesh.scheduler("pi-a").api.submissions.followTimeZone("Asia/Tokyo", mesh.caller()));
  await expect(mesh.call(resumeJob, { id })).rejects.toThrow("has commands from eve");
});

it("moves a long script of 0.4.0 out of the mesh document with the next edit", async () => {
  const script = `#${"long ".repeat(6_000)}`;
  await publish(formerService({ script }));
  await mesh.call(pauseJob, { id });
  await mesh.clock.advance(1_000);
  const { documents } = mesh.node("pi-a");
  expect(documents.mesh.collection({ name: "standing-jobs", schema: z.looseObject({}) }).all()).toEqual([]);
  expect(JSON.stringify(mesh.edits.all())).not.toContain("long");
  expect(mesh.scheduler("pi-b").standingJobs()).toMatchObject([{ state: "paused", spec: { script } }]);
});

it("lets a user renew a stored service of 0.4.0 whose signature no longer verifies", async () => {
  const { signature, text } = formerService();
  await mesh.kill("pi-a");
  const database = openJobDatabase(":memory:");
  const insert =
    "INSERT INTO jobs (id, name, state, is_executing, signature, text) VALUES (?1, ?1, 'active', 1, ?2, ?3)";
  database.run(insert, id, signature, text);
  mesh.machine("pi-a").database = database;
  mesh.users.setProblem("ada", "login-ended");
  await mesh.boot("pi-a");
  await mesh.clock.advance(20_000);
  expect(running()).toEqual(["pi-a"]);
  await (await mesh.signedRecords())[0]?.keep(mesh.caller({ user: "bob" }));
  await mesh.clock.advance(20_000);
  expect(running()).toEqual(["pi-a", "pi-b"]);
});

it.each([
  ["UTC", "Asia/Tokyo"],
  ["Europe/Berlin", "UTC"],
])(
  "a schedule of 0.4.0 in UTC that was noted as following %s is in %s once the mesh has moved",
  async (noted, timeZone) => {
    await publish(formerService({ service: false, schedule: { cron: "@daily" } }));
    await publish({ timeZone: noted }, "zone-followers", `job/${id}`);
    await mesh.run(mesh.scheduler("pi-a").api.submissions.followTimeZone("Asia/Tokyo", mesh.caller()));
    expect((await mesh.job(id)).schedule).toMatchObject({ timeZone });
  },
);

it("lists an open conflict of 0.4.0", async () => {
  const lost = formerService({ writer: "aaaaaaaa", priority: 5 });
  await publish(formerService({ revision: 2, writer: "bbbbbbbb" }));
  await publish(
    { id: digestOf(lost.text), key: id, version: 1, record: lost },
    "lost-standing-jobs",
    digestOf(lost.text),
  );
  expect(await mesh.conflicts("pi-b")).toMatchObject([{ lost: { content: { priority: 5 } } }]);
});
