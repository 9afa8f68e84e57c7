import { LostEdits } from "@pi-controller/feature/lost-edits";
import { expect, it } from "vitest";
import { deleteJob, getJob, pauseJob } from "./contract/index.ts";
import { digestOf, editOf, parseJob } from "./model/definition.ts";
import { standingJobsCollection } from "./standing-collection.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const id = "task";

/** One node with a schedule. */
async function createMesh() {
  const mesh = await JobMesh.start(["pi-a"]);
  const list = () => mesh.scheduler("pi-a").signedRecords(mesh.node("pi-a").signatures);
  /** Writes a newer revision that no node can verify. */
  async function forge(change: object): Promise<void> {
    const { signed: _signed, ...job } = parseJob(mesh.records.get(id) ?? { text: "", signature: "" });
    const forged = { ...job, revision: job.revision + 1, ...change };
    await mesh.records.put(forged.id, { text: JSON.stringify(forged), signature: "forged" });
    await mesh.clock.advance(1_000);
  }
  await mesh.submit({ name: id, command: ["true"], schedule: { cron: "@daily" } });
  return { admin: mesh.caller({ user: "bob" }), forge, list, mesh };
}

it("lists a job's deletion as valid, so that a withdrawal of access keeps it", async () => {
  const { list, mesh } = await createMesh();
  await mesh.call(deleteJob, { id });
  expect(await list()).toMatchObject([
    {
      description: "Deletion of the job task",
      signature: mesh.records.get(id)?.signature,
      problem: undefined,
    },
  ]);
});

it("keeps a paused job paused when it is renewed", async () => {
  const { admin, list, mesh } = await createMesh();
  await mesh.call(pauseJob, { id });
  mesh.users.setProblem("ada", "user-removed");
  const [lapsed] = await list();
  expect(lapsed).toMatchObject({ problem: "user-removed", isInEffect: true, wasVerified: true });
  await lapsed?.keep(admin);
  expect(await list()).toMatchObject([{ problem: undefined }]);
  expect(await mesh.call(getJob, { id }, { user: "bob" })).toMatchObject({ state: "paused" });
});

it("does not bring back a job that was deleted before its renewal", async () => {
  const { admin, list, mesh } = await createMesh();
  const [listed] = await list();
  await mesh.call(deleteJob, { id });
  await listed?.keep(admin);
  expect(await list()).toMatchObject([{ description: "Deletion of the job task" }]);
});

it("refuses to sign a revision that this node has never verified", async () => {
  const { admin, forge, list } = await createMesh();
  await forge({});
  const [, forged] = await list();
  expect(forged?.isInEffect).toBe(false);
  await expect(forged?.keep(admin)).rejects.toThrow("never verified");
});

it("goes back to the stored job when an unverified revision is removed", async () => {
  const { admin, forge, list } = await createMesh();
  await forge({ state: "deleted" });
  await (await list())[1]?.remove?.(admin);
  expect(await list()).toMatchObject([{ description: "Scheduled job task (@daily)", problem: undefined }]);
});

it("refuses to renew a job over a deletion that this node has missed", async () => {
  const { admin, forge, list } = await createMesh();
  await forge({ state: "deleted" });
  const [stored, deletion] = await list();
  await expect(stored?.keep(admin)).rejects.toThrow("newer revision");
  await deletion?.keep(admin);
  expect(await list()).toMatchObject([{ description: "Deletion of the job task", problem: undefined }]);
});

/** Replaces the job, and returns a forgery that names the digest and signature of the first revision. */
async function borrowSignature(mesh: JobMesh, change: object) {
  const first = mesh.records.get(id) ?? expect.fail("No record");
  await mesh.call(pauseJob, { id });
  const { signed: _signed, ...job } = parseJob(first);
  return { ...first, text: JSON.stringify({ ...job, ...change }), digest: digestOf(first.text) };
}

it("does not count an outline as verified because of the digest that it names", async () => {
  const { list, mesh } = await createMesh();
  const revision = parseJob(mesh.records.get(id) ?? expect.fail("No record")).revision + 100;
  await mesh.records.put(id, await borrowSignature(mesh, { revision, state: "deleted" }));
  expect((await list())[1]).toMatchObject({ description: "Deletion of the job task", wasVerified: false });
});

it("ignores a lost revision that names the digest of another text", async () => {
  const { list, mesh } = await createMesh();
  const record = await borrowSignature(mesh, { submittedBy: "mallory" });
  const { documents } = mesh.node("pi-a");
  const lostEdits = new LostEdits({ documents, now: () => mesh.clock.now() }, standingJobsCollection);
  await mesh.run(lostEdits.add({ ...editOf(parseJob(record)), id: digestOf(record.text), key: id, record }));
  expect(lostEdits.open()).toHaveLength(1);
  expect(await list()).toMatchObject([{ key: id }]);
});
