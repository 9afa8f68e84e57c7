import { describe, expect, it } from "vitest";
import { type JobSpecInput, listJobs, pauseJob, resumeJob, submitJob, triggerJob } from "./contract/index.ts";
import { REVOKED, ROLE_LAPSED, signerRemoved, signerStolen } from "./contract/views.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const id = "task";
/** A node that runs no jobs, so that its removal affects only the signatures that were made on it. */
const STOLEN = "node-id-stolen";

function submitOnStolenNode(mesh: JobMesh, spec: JobSpecInput): Promise<unknown> {
  const context = mesh.users.signer("ada", { node: STOLEN, now: () => mesh.clock.now() });
  return mesh.call(submitJob, spec, { context });
}

describe.each(["all", "anywhere"] as const)("a job placed on %s, whose signing node is revoked,", (kind) => {
  async function revokedAfterStart(spec: object): Promise<JobMesh> {
    const mesh = await JobMesh.start(["pi-a"]);
    await submitOnStolenNode(mesh, {
      name: id,
      command: ["sleep", "infinity"],
      placement: { kind },
      ...spec,
    });
    await mesh.clock.advance(1_000);
    mesh.users.removeNode(STOLEN);
    await mesh.clock.advance(70_000);
    return mesh;
  }

  it("is stopped", async () => {
    const mesh = await revokedAfterStart({});
    expect(await mesh.runs(id)).toMatchObject([{ state: "cancelled", reason: REVOKED }]);
  });

  it("records a failure at each scheduled time", async () => {
    const mesh = await revokedAfterStart({ schedule: { cron: "* * * * *" } });
    expect(await mesh.runs(id)).toMatchObject([{ state: "failed", reason: `could not start: ${REVOKED}` }]);
    expect(mesh.started).toEqual([]);
    expect(mesh.events.find(({ type }) => type === "jobs.run.failed")).toMatchObject({
      data: { suspended: true },
    });
  });

  it.each([{ schedule: { cron: "* * * * *" } }, { service: true }])(
    "is shown with the reason (%j)",
    async (spec) => {
      const mesh = await revokedAfterStart(spec);
      const suspended = { state: "waiting", reason: REVOKED };
      expect(await mesh.job(id)).toMatchObject(suspended);
      expect((await mesh.call(listJobs, {})).items).toMatchObject([suspended]);
    },
  );

  it("is not restarted as a service until a user resumes it", async () => {
    const mesh = await revokedAfterStart({ service: true });
    const { runner } = mesh.machine("pi-a");
    expect([mesh.started.length, runner.running.length]).toEqual([1, 0]);
    expect(await mesh.job(id)).toMatchObject({ state: "waiting", reason: REVOKED });
    expect((await mesh.runs(id)).length).toBeLessThan(10);
    await mesh.call(resumeJob, { id });
    await mesh.clock.advance(10_000);
    expect(runner.running).toHaveLength(1);
  });
});

describe("after a user is removed as stolen,", () => {
  const reason = signerStolen("ada");
  const asBob = { user: "bob" };
  const schedule = { cron: "@yearly" };

  async function withJob(spec: object): Promise<JobMesh> {
    const mesh = await JobMesh.start(["pi-a"]);
    await mesh.submit({ name: id, command: ["sleep", "infinity"], placement: { kind: "all" }, ...spec });
    await mesh.clock.advance(1_000);
    return mesh;
  }

  async function expectStopped(mesh: JobMesh): Promise<void> {
    const { runner } = mesh.machine("pi-a");
    expect(runner.running).toHaveLength(1);
    mesh.users.removeAsStolen("ada");
    await mesh.clock.advance(70_000);
    expect([mesh.started.length, runner.running.length]).toEqual([1, 0]);
  }

  it.each([{}, { service: true }, { service: true, placement: { kind: "anywhere" } }])(
    "their running job is stopped (%j)",
    async (spec) => expectStopped(await withJob(spec)),
  );

  it("a run of their schedule that another user has triggered is stopped", async () => {
    const mesh = await withJob({ schedule });
    await mesh.call(triggerJob, { id }, asBob);
    await mesh.clock.advance(1_000);
    await expectStopped(mesh);
  });

  it("their job is shown as suspended because of the theft", async () => {
    const mesh = await withJob({ schedule });
    mesh.users.removeAsStolen("ada");
    expect((await mesh.call(listJobs, {}, asBob)).items).toMatchObject([{ state: "waiting", reason }]);
  });

  it.each([
    { isPaused: false, error: reason },
    { isPaused: true, error: "has commands from ada" },
  ])(
    "neither a rule nor a user can start their schedule (paused: $isPaused)",
    async ({ error, isPaused }) => {
      const mesh = await withJob({ schedule });
      const { submissions } = mesh.scheduler("pi-a").api;
      const grant = await submissions.grant(id, mesh.node("pi-a").id, mesh.users.signer("bob"));
      mesh.users.removeAsStolen("ada");
      if (isPaused) await mesh.call(pauseJob, { id }, asBob);
      await expect(submissions.triggerGranted(id, grant)).rejects.toThrow(error);
      await expect(mesh.call(triggerJob, { id }, asBob)).rejects.toThrow(error);
    },
  );
});

it("reports immediately, and only once, that a revocation suspended a nightly job", async () => {
  const mesh = await JobMesh.start(["pi-a", "pi-b", "pi-c"]);
  await submitOnStolenNode(mesh, { name: id, command: ["true"], schedule: { cron: "@daily" } });
  await mesh.clock.advance(60_000);
  mesh.users.removeNode(STOLEN);
  expect(await mesh.job(id)).toMatchObject({ state: "waiting", reason: REVOKED });
  await mesh.clock.advance(30_000);
  expect(mesh.events.filter(({ type }) => type === "jobs.job.suspended")).toHaveLength(1);
  await mesh.call(resumeJob, { id });
  await mesh.clock.advance(1_000);
  expect(await mesh.job(id)).toMatchObject({ state: "scheduled", reason: null });
});

it("re-signs an active job on resume only if its signature is no longer valid", async () => {
  const mesh = await JobMesh.start(["pi-a"]);
  await mesh.submit({ name: id, command: ["true"], schedule: { cron: "@daily" } });
  const [first] = mesh.edits.all();
  await mesh.call(resumeJob, { id });
  expect(mesh.edits.all()).toEqual([first]);
  mesh.users.endLogins("ada");
  await mesh.clock.advance(1_000);
  await mesh.call(resumeJob, { id });
  expect(mesh.edits.all()[0]?.signature).not.toBe(first?.signature);
});

describe.each([
  { problem: "credential-revoked", reason: ROLE_LAPSED },
  { problem: "user-removed", reason: signerRemoved("ada") },
] as const)("a schedule that is up for review as $problem", ({ problem, reason }) => {
  async function lapsed(spec: object = { role: "operator" }): Promise<JobMesh> {
    const mesh = await JobMesh.start(["pi-a"]);
    await mesh.submit({ name: id, command: ["true"], schedule: { cron: "* * * * *" }, ...spec });
    mesh.users.setProblem("ada", problem);
    await mesh.clock.advance(70_000);
    return mesh;
  }
  const asBob = { user: "bob" };

  it("is shown as suspended, with the cause, if it has a role", async () => {
    const mesh = await lapsed();
    expect((await mesh.call(listJobs, {}, asBob)).items).toMatchObject([{ state: "waiting", reason }]);
    expect(mesh.events.filter(({ type }) => type === "jobs.job.suspended")).toMatchObject([
      { data: { reason } },
    ]);
    const records = await mesh.signedRecords();
    expect(records).toMatchObject([{ problem, isInEffect: false }]);
  });

  it("runs again only once another user has taken it over", async () => {
    const mesh = await lapsed();
    const hasRun = async () => (await mesh.runs(id)).some(({ state }) => state === "succeeded");
    expect(await hasRun()).toBe(false);
    await mesh.call(resumeJob, { id, takeOver: true }, asBob);
    await mesh.clock.advance(70_000);
    expect(await hasRun()).toBe(true);
  });

  it("does not get another user's rights from a plain resume", async () => {
    const mesh = await lapsed();
    await expect(mesh.call(resumeJob, { id }, asBob)).rejects.toThrow("has commands from ada");
  });

  it("does not get them from a pause and a resume either", async () => {
    const mesh = await lapsed();
    await mesh.call(pauseJob, { id }, asBob);
    await expect(mesh.call(resumeJob, { id }, asBob)).rejects.toThrow("has commands from ada");
  });

  it("stays scheduled if it needs none of its signer's rights", async () => {
    const mesh = await lapsed({});
    expect((await mesh.call(listJobs, {}, asBob)).items).toMatchObject([{ state: "scheduled" }]);
  });
});

describe("a schedule with a role, whose token is gone without a revocation,", () => {
  async function afterOneRun(command: string): Promise<JobMesh> {
    const mesh = await JobMesh.start(["pi-a"]);
    await mesh.submit({ name: id, command: [command], schedule: { cron: "* * * * *" }, role: "operator" });
    mesh.users.setProblem("ada", "credential-unknown");
    await mesh.clock.advance(70_000);
    return mesh;
  }

  it("keeps running", async () => {
    const mesh = await afterOneRun("true");
    expect(await mesh.runs(id)).toMatchObject([{ state: "succeeded", reason: null }]);
  });

  it("names the lost role when a run fails", async () => {
    const mesh = await afterOneRun("false");
    expect((await mesh.runs(id))[0]?.reason).toMatch(/^exited with code 1; the job has lost its role/);
  });

  it("is listed for renewal", async () => {
    const mesh = await afterOneRun("true");
    const records = await mesh.signedRecords();
    expect(records).toMatchObject([{ problem: "credential-unknown", isInEffect: false }]);
  });
});
