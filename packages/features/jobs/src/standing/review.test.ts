import { expect, it } from "vitest";
import { deleteJob, getJob, pauseJob, resumeJob } from "../contract/index.ts";
import { JobMesh } from "../testing/job-mesh.ts";

const id = "task";

/** One node with a schedule. */
async function createMesh() {
  const mesh = await JobMesh.start(["pi-a"]);
  /** Writes a newer revision that no node can verify. @returns its entry in the list of signed records */
  async function forge(change: { content?: null }) {
    const edit = mesh.edits.all()[0] ?? expect.fail("No edit");
    await mesh.edits.put(mesh.edits.altered(edit, { version: edit.version + 1, ...change }));
    await mesh.clock.advance(1_000);
    return (await mesh.signedRecords())[1] ?? expect.fail("Not listed");
  }
  await mesh.submit({ name: id, command: ["true"], schedule: { cron: "@daily" } });
  return { admin: mesh.caller({ user: "bob" }), forge, mesh };
}

it("lists a job's deletion as valid, so that a withdrawal of access keeps it", async () => {
  const { mesh } = await createMesh();
  await mesh.call(deleteJob, { id });
  expect(await mesh.signedRecords()).toMatchObject([
    {
      description: "Deletion of the job task",
      signature: mesh.edits.all()[0]?.signature,
      problem: undefined,
    },
  ]);
});

it("keeps a paused job paused when it is renewed", async () => {
  const { admin, mesh } = await createMesh();
  await mesh.call(pauseJob, { id });
  mesh.users.setProblem("ada", "user-removed");
  const [lapsed] = await mesh.signedRecords();
  expect(lapsed).toMatchObject({ problem: "user-removed", isInEffect: true, wasVerified: true });
  await lapsed?.keep(admin);
  expect(await mesh.signedRecords()).toMatchObject([{ problem: undefined }]);
  expect(await mesh.call(getJob, { id }, { user: "bob" })).toMatchObject({
    state: "paused",
    submittedBy: "bob",
  });
});

it("does not bring back a job that was deleted before its renewal", async () => {
  const { admin, mesh } = await createMesh();
  const [listed] = await mesh.signedRecords();
  await mesh.call(deleteJob, { id });
  await expect(listed?.keep(admin)).rejects.toThrow("has changed");
  expect(await mesh.signedRecords()).toMatchObject([{ description: "Deletion of the job task" }]);
});

it("refuses to renew a job over a deletion that this node has missed", async () => {
  const { admin, forge, mesh } = await createMesh();
  await forge({ content: null });
  const [stored] = await mesh.signedRecords();
  await expect(stored?.keep(admin)).rejects.toThrow("newer change");
});

it("refuses to resume a job over a deletion that this node has missed", async () => {
  const { forge, mesh } = await createMesh();
  await mesh.call(pauseJob, { id });
  await forge({ content: null });
  await expect(mesh.call(resumeJob, { id })).rejects.toThrow("newer change");
});

it("refuses to pause a job over a deletion that this node has missed", async () => {
  const { forge, mesh } = await createMesh();
  await forge({ content: null });
  await expect(mesh.call(pauseJob, { id })).rejects.toThrow("deletion that this node cannot verify");
  expect(mesh.edits.all().map(({ content }) => content)).toContain(null);
});

it("deletes a job over a deletion that this node has missed", async () => {
  const { forge, mesh } = await createMesh();
  await forge({ content: null });
  await mesh.call(deleteJob, { id });
  expect(mesh.scheduler("pi-a").standingJobs()).toEqual([]);
});

it("pauses a job that has a newer revision which this node cannot verify", async () => {
  const { forge, mesh } = await createMesh();
  await forge({});
  expect(await mesh.call(pauseJob, { id })).toMatchObject({ state: "paused" });
});

it("does not change a schedule's time zone over a deletion that this node has missed", async () => {
  const { forge, mesh } = await createMesh();
  await forge({ content: null });
  await mesh.run(mesh.scheduler("pi-a").api.submissions.followTimeZone("Asia/Tokyo", mesh.caller()));
  expect((await mesh.job(id)).schedule).toMatchObject({ timeZone: "UTC" });
});

it("refuses to sign a revision that this node has never verified", async () => {
  const { admin, forge } = await createMesh();
  const forged = await forge({});
  expect(forged.isInEffect).toBe(false);
  await expect(forged.keep(admin)).rejects.toThrow("never verified");
});

it("goes back to the stored job when an unverified revision is removed", async () => {
  const { admin, forge, mesh } = await createMesh();
  await (await forge({ content: null })).remove?.(admin);
  expect(await mesh.signedRecords()).toMatchObject([
    { description: "Scheduled job task (@daily)", problem: undefined },
  ]);
});

it("deletes a job when a user signs its unverified deletion", async () => {
  const { admin, forge, mesh } = await createMesh();
  await (await forge({ content: null })).keep(admin);
  expect(mesh.scheduler("pi-a").standingJobs()).toEqual([]);
});
