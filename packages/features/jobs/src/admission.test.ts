// Tests what a misbehaving member, or a user without the right, can and cannot make a node do.
import { describe, expect, it, vi } from "vitest";
import { cancelJob, deleteJob, followJob, getJob, listJobs, resumeJob, submitJob } from "./contract/index.ts";
import { digestOf, parseJob, type SignedJob, signedJobSchema, summaryOf } from "./model/definition.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const ABC = ["pi-a", "pi-b", "pi-c"];

function storedJob(mesh: JobMesh, node: string, id: string): SignedJob {
  const row = mesh.machine(node).database?.get("SELECT text, signature FROM jobs WHERE id = ?", id);
  return { text: String(row?.["text"]), signature: String(row?.["signature"]) };
}

/** A job for pi-b that has not reached it. */
async function undelivered(): Promise<{ mesh: JobMesh; signed: SignedJob }> {
  const mesh = await JobMesh.start([...ABC, "pi-d"]);
  await mesh.kill("pi-b");
  const { id } = await mesh.submit({
    command: ["true"],
    placement: { kind: "nodes", nodes: [mesh.node("pi-b").id] },
  });
  await mesh.kill("pi-a");
  await mesh.boot("pi-b");
  return { mesh, signed: storedJob(mesh, "pi-a", id) };
}

describe("a one-off job from another node", () => {
  it("runs once, however often it is delivered", async () => {
    const { mesh, signed } = await undelivered();
    await mesh.send("pi-c", "pi-b", "jobs.deliver", signed);
    mesh.powerOff("pi-b");
    await mesh.clock.advance(100);
    await mesh.boot("pi-b");
    await mesh.send("pi-d", "pi-b", "jobs.deliver", signed);
    await mesh.clock.advance(1_000);
    expect(mesh.started).toHaveLength(1);
  });

  it("is rejected if it was altered, misdirected, signed by an operator, or has expired", async () => {
    const { mesh, signed } = await undelivered();
    const codeOf = (node: string, job: SignedJob) =>
      mesh.send("pi-c", node, "jobs.deliver", job).catch(({ code }: { code: string }) => code);
    expect(await codeOf("pi-b", { ...signed, text: signed.text.replace('["true"]', '["false"]') })).toBe(
      "UNAUTHENTICATED",
    );
    expect(await codeOf("pi-d", signed)).toBe("PERMISSION_DENIED");
    await mesh.send("pi-c", "pi-d", "jobs.offer", signed);
    const text = signed.text.replace('"ada"', '"operator"');
    const signature = await mesh.caller({ user: "operator" }).signIntent(digestOf(text), 1_000);
    expect(await codeOf("pi-b", { text, signature })).toBe("PERMISSION_DENIED");
    await mesh.clock.advance(31_000);
    expect(await codeOf("pi-b", signed)).toBe("FAILED_PRECONDITION");
    expect(mesh.started).toEqual([]);
    expect(mesh.machine("pi-b").database).toBeUndefined();
  });

  it("runs only once, even if its node and lock note are lost as it starts", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.describe("pi-a", { labels: { gpu: "" } });
    await mesh.submit({ command: ["sleep", "60"], needs: { labels: "gpu" } });
    await mesh.clock.advance(200);
    mesh.powerOff("pi-a");
    mesh.locks.notes.clear();
    await mesh.describe("pi-b", { labels: { gpu: "" } });
    await mesh.clock.advance(120_000);
    expect(mesh.started.map(({ node }) => node)).toEqual(["pi-a"]);
  });

  it.each(["alive", "suspect"] as const)(
    "is not replayed after its lock note is erased, when the other nodes are %s",
    async (state) => {
      const mesh = await JobMesh.start([...ABC, "pi-d", "pi-e"]);
      const { id } = await mesh.submit({ command: ["true"] });
      await mesh.clock.advance(10_000);
      mesh.locks.notes.clear();
      for (const { name } of mesh.nodes) mesh.setSeenAs(name, state);
      for (const { name } of mesh.nodes.slice(1))
        await mesh.send("pi-a", name, "jobs.offer", storedJob(mesh, "pi-a", id));
      await mesh.clock.advance(10_000);
      expect(mesh.started).toHaveLength(1);
    },
  );
});

describe("a service in the mesh document", () => {
  const SERVICE = {
    name: "web",
    command: ["sleep", "infinity"],
    service: true,
    placement: { kind: "all" },
  } as const;
  const submit = (mesh: JobMesh) => mesh.submit({ ...SERVICE, command: [...SERVICE.command] });

  it("stays deleted when its old record is written back", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    await submit(mesh);
    const old = mesh.edits.all();
    await mesh.call(deleteJob, { id: "web" });
    await mesh.edits.put(...old);
    await mesh.clock.advance(60_000);
    expect(mesh.machine("pi-a").runner.running).toEqual([]);
    expect(mesh.edits.all()).toContainEqual(expect.objectContaining({ content: null }));
  });

  it.each([
    ["is up", false],
    ["is down", true],
  ])("stays deleted on a new node while the node that saw the deletion %s", async (_case, isDown) => {
    const mesh = await JobMesh.start(["pi-a", "stolen", "new"]);
    await mesh.kill("new");
    await submit(mesh);
    const old = mesh.edits.all();
    await mesh.clock.advance(1_000);
    const useOldCard = mesh.copyCard("stolen");
    await mesh.call(deleteJob, { id: "web" });
    await mesh.clock.advance(120_000);
    if (isDown) await mesh.kill("pi-a");
    await mesh.kill("stolen");
    useOldCard();
    await mesh.boot("stolen");
    await mesh.clock.advance(1_000);
    await mesh.edits.put(...old);
    mesh.mergeDocuments();
    await mesh.boot("new");
    await mesh.clock.advance(60_000);
    expect(mesh.started.filter(({ node }) => node === "new")).toEqual([]);
  });

  it("keeps running when its record is removed, and ignores a forged one", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    await submit(mesh);
    const { edits } = mesh;
    const edit = edits.all()[0] ?? expect.fail("No edit");
    await edits.deleteAll();
    await edits.put(
      edits.altered(edit, { id: "other", name: "other", content: { ...edit.content, name: "other" } }),
    );
    await mesh.clock.advance(60_000);
    expect(mesh.started).toHaveLength(1);
    expect(edits.all()).toContainEqual(edit);
  });

  it("runs what was signed, whatever text another node offers with that signature", async () => {
    const mesh = await JobMesh.start(ABC);
    await mesh.submit({ name: "task", command: ["true"], schedule: { cron: "@yearly" } });
    const { signed, ...job } = mesh.scheduler("pi-a").standingJobs()[0] ?? expect.fail("No job");
    const forged = { ...job, revision: job.revision + 1, spec: { ...job.spec, command: ["false"] } };
    const offer = mesh.send("pi-c", "pi-b", "jobs.offer", { ...signed, text: JSON.stringify(forged) });
    await expect(offer).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(mesh.scheduler("pi-b").standingJobs()).toMatchObject([{ spec: { command: ["true"] } }]);
  });

  it("gets no device files from the variables in which earlier releases kept them", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const needs = { labels: "needs-upgrade-for-device-files" };
    await mesh.submit({ ...SERVICE, command: ["true"], needs, env: { PICTL_DEVICE_FILES: "/dev/i2c-1" } });
    expect((await mesh.job("web")).spec?.needs).toEqual(needs);
  });
});

it("shows an operator the state of jobs, but not their commands, environment or output", async () => {
  const mesh = await JobMesh.start(ABC);
  const { id } = await mesh.submit({ command: ["echo", "private"], env: { NOTE: "private" } });
  const operator = { user: "operator" };
  const seen = [await mesh.call(listJobs, {}, operator), await mesh.call(getJob, { id }, operator)];
  expect(seen[1]).toMatchObject({ id, spec: null });
  expect(JSON.stringify([seen, mesh.events])).not.toContain("private");
  const denied = { code: "PERMISSION_DENIED" };
  await expect(mesh.call(followJob, { id }, operator)).rejects.toMatchObject(denied);
  await expect(mesh.call(cancelJob, { id }, operator)).rejects.toMatchObject(denied);
  await expect(mesh.call(submitJob, { command: ["true"] }, operator)).rejects.toMatchObject(denied);
  expect((await mesh.job(id)).spec?.env).toEqual({ NOTE: "private" });
});

describe("a job fetched from another node for cancellation", () => {
  /** Makes pi-b answer every search with this text, described as a one-off job that is waiting. */
  async function meshAnswering(forge: (genuine: SignedJob) => SignedJob) {
    const elsewhere = await JobMesh.start(["pi-a"]);
    const submitted = await elsewhere.submit({ name: "task", command: ["true"] });
    const genuine = storedJob(elsewhere, "pi-a", submitted.id);
    const signed = forge(genuine);
    const { id } = parseJob(signed);
    const mesh = await JobMesh.start(["pi-a", "pi-b"]);
    const { history } = mesh.scheduler("pi-b").api;
    const summary = { ...summaryOf(parseJob(genuine)), id, custodians: [mesh.node("pi-b").id] };
    vi.spyOn(history, "find").mockReturnValue([{ summary, signed, waitingReason: null, runs: [] }]);
    return { id, mesh };
  }

  function asService({ text }: SignedJob, state: string): SignedJob {
    const job = JSON.parse(text);
    const changed = JSON.stringify({
      ...job,
      id: "task",
      state,
      expiresAtMs: null,
      spec: { ...job.spec, service: true },
    });
    return { text: changed, signature: `ada/${digestOf(changed)}` };
  }

  it.each([
    ["UNAUTHENTICATED", (job: SignedJob) => ({ ...job, text: job.text.replace('["true"]', '["false"]') })],
    ["UNAUTHENTICATED", (job: SignedJob) => ({ ...asService(job, "active"), signature: job.signature })],
    ["UNAVAILABLE", (job: SignedJob) => asService(job, "active")],
  ])("is not signed if it is forged or is really a service (%#)", async (code, forge) => {
    const { id, mesh } = await meshAnswering(forge);
    await expect(mesh.call(cancelJob, { id })).rejects.toMatchObject({ code });
    await expect(mesh.call(deleteJob, { id })).rejects.toMatchObject({ code });
    expect(mesh.edits.all()).toEqual([]);
    expect(mesh.machine("pi-a").database).toBeUndefined();
  });

  it("cannot be resumed as a service", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const { id } = await mesh.submit({ name: "task", command: ["true"] });
    const former = mesh
      .node("pi-a")
      .documents.mesh.collection({ name: "standing-jobs", schema: signedJobSchema });
    await former.put("task", asService(storedJob(mesh, "pi-a", id), "cancelled"));
    await mesh.clock.advance(1_000);
    await expect(mesh.call(resumeJob, { id: "task" })).rejects.toMatchObject({ code: "NOT_FOUND" });
  });
});

describe("a progress report with a forged slot", () => {
  async function claimStarted(mesh: JobMesh, id: string, slot: number): Promise<void> {
    const latest = { slot, attempt: 1, failures: 0, node: mesh.node("pi-c").id, phase: "started" };
    const progress = { revision: 1, cursorMs: 0, latest };
    mesh.locks.notes.set(`jobs/${id}`, JSON.stringify(progress));
    for (const node of ["pi-a", "pi-b"]) {
      await mesh.send("pi-c", node, "jobs.report", { job: id, progress, runs: [] });
      await mesh.send("pi-c", node, "jobs.offer", storedJob(mesh, "pi-a", id));
    }
    await mesh.clock.advance(10_000);
  }

  it("does not repeat a finished job", async () => {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({ command: ["true"] });
    await mesh.clock.advance(10_000);
    await claimStarted(mesh, id, 1);
    expect(mesh.started).toHaveLength(1);
  });

  it.each(["2026-01-01T00:00:05Z", "2026-01-01T01:00:00Z"])(
    "does not start a scheduled run for %s",
    async (time) => {
      const mesh = await JobMesh.start(ABC);
      const { id } = await mesh.submit({ name: "task", command: ["true"], schedule: { cron: "@hourly" } });
      await mesh.clock.advance(10_000);
      await claimStarted(mesh, id, Date.parse(time));
      expect(mesh.started).toEqual([]);
    },
  );
});
