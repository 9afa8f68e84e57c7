import { simulatedSigner } from "@pi-controller/mesh/simulated";
import { describe, expect, it } from "vitest";
import { cancelJob, deleteJob, type JobSpecInput, pauseJob, planJob, triggerJob } from "../contract/index.ts";
import { JobMesh } from "../testing/job-mesh.ts";
import { runEvidence } from "./credentials.ts";

const REFUSED = { code: "UNAUTHENTICATED" };
const API_URL = "http://127.0.0.1:8080";

/** A mesh of three with a job that has the role `operator`, on pi-b unless `changes` say otherwise. */
async function meshWithJob(changes: JobSpecInput = {}) {
  const mesh = await JobMesh.start(["pi-a", "pi-b", "pi-c"]);
  for (const { name } of mesh.nodes) {
    await mesh.kill(name);
    mesh.machine(name).ports = { apiUrl: () => API_URL };
    await mesh.boot(name);
  }
  const placement = { kind: "nodes" as const, nodes: [mesh.node("pi-b").id] };
  const spec = { name: "heat", role: "operator", command: ["sleep", "600"], placement, ...changes };
  await mesh.submit(spec);
  await mesh.clock.advance(30_000);
  const latest = () => mesh.started.at(-1) ?? expect.fail("Nothing has started");
  const token = () => latest().request.secrets?.["PICTL_TOKEN"] ?? "";
  const identify = async (text = token(), at = latest().node) => mesh.scheduler(at).roles.ofToken(text);
  const evidenceFor = (to: string) =>
    runEvidence(simulatedSigner(mesh.node(latest().node).id), latest().request.id, mesh.node(to).id);
  const forward = async (to: string, evidence = evidenceFor(to)) => {
    await identify();
    return mesh.run(mesh.scheduler(to).roles.ofEvidence(evidence, mesh.node(latest().node).id));
  };
  const ignoreSigterm = () => {
    mesh.machine("pi-b").runner.stop = async () => undefined;
  };
  return { evidenceFor, forward, identify, ignoreSigterm, latest, mesh, spec, token };
}

describe("the token of a job with a role", () => {
  it("identifies the run until it ends, and is stored nowhere", async () => {
    const { identify, latest, mesh, token } = await meshWithJob();
    expect(latest().request.env).toMatchObject({ PICTL_URL: API_URL });
    const run = await identify();
    expect(run).toMatchObject({ jobName: "heat", role: "operator", intents: [{}] });
    await mesh.clock.advance(600_000);
    expect(run.isCurrent()).toBe(false);
    await expect(identify()).rejects.toMatchObject(REFUSED);
    expect(JSON.stringify([await mesh.job("heat"), mesh.events, mesh.problems])).not.toContain(token());
  });

  it("still works after the peer has restarted", async () => {
    const { identify, mesh } = await meshWithJob();
    await mesh.kill("pi-b");
    await mesh.boot("pi-b");
    expect(await identify()).toMatchObject({ role: "operator" });
  });

  it("is refused when altered, or at another node", async () => {
    const { identify, token } = await meshWithJob();
    await expect(identify(`${token()}A`)).rejects.toMatchObject(REFUSED);
    await expect(identify(token(), "pi-a")).rejects.toMatchObject(REFUSED);
  });

  it("does not gain the role of a job that replaces its own", async () => {
    const { forward, identify, ignoreSigterm, mesh, spec } = await meshWithJob({ service: true });
    ignoreSigterm();
    await mesh.submit({ ...spec, role: "admin" }, "pi-b");
    await mesh.clock.advance(5_000);
    expect([await identify(), await forward("pi-c")]).toMatchObject([
      { role: "operator" },
      { role: "operator" },
    ]);
    await mesh.clock.advance(15_000);
    await expect(identify()).rejects.toMatchObject(REFUSED);
  });

  it.each([
    ["cancelled", (mesh: JobMesh) => mesh.call(cancelJob, { id: "heat" }), {}],
    ["paused", (mesh: JobMesh) => mesh.call(pauseJob, { id: "heat" }), { service: true }],
    ["deleted", (mesh: JobMesh) => mesh.call(deleteJob, { id: "heat" }), { service: true }],
  ] as const)(
    "lasts only for the time to handle SIGTERM once its job is %s",
    async (_state, end, changes) => {
      const { forward, identify, ignoreSigterm, mesh } = await meshWithJob(changes);
      ignoreSigterm();
      await end(mesh);
      await mesh.clock.advance(9_000);
      const runs = [await identify(), await forward("pi-a")];
      expect(runs.map((run) => run.isCurrent())).toEqual([true, true]);
      await mesh.clock.advance(15_000);
      expect(runs.map((run) => run.isCurrent())).toEqual([false, false]);
      await expect(identify()).rejects.toMatchObject(REFUSED);
    },
  );

  it("is limited by the schedule's signer too when somebody else triggers it", async () => {
    const { identify, mesh } = await meshWithJob({ schedule: { cron: "@yearly" } });
    await mesh.call(triggerJob, { id: "heat" }, { user: "bob" });
    await mesh.clock.advance(1_000);
    const { intents } = await identify();
    expect(intents.map(({ signature }) => signature.split("/")[0])).toEqual(["bob", "ada"]);
    await mesh.call(deleteJob, { id: "heat" });
    await mesh.clock.advance(1_000);
    await expect(identify()).rejects.toMatchObject(REFUSED);
  });
});

describe("a call that a job's node forwards", () => {
  it.each([{}, { service: true }, { placement: { kind: "anywhere" } }] as const)(
    "is traced to the signed job: %j",
    async (changes) => {
      const { forward, identify, latest } = await meshWithJob(changes);
      const { intents } = await identify();
      expect(await forward(latest().node === "pi-c" ? "pi-a" : "pi-c")).toMatchObject({ intents });
    },
  );

  it("does not let a third node read the job", async () => {
    const { evidenceFor, forward } = await meshWithJob();
    await expect(forward("pi-a", evidenceFor("pi-c"))).rejects.toMatchObject(REFUSED);
  });

  it("is refused from a node that presents a job of another node", async () => {
    const { mesh } = await meshWithJob({ service: true });
    const signed = mesh.scheduler("pi-a").standingJobs()[0]?.signed ?? expect.fail("No record");
    mesh.scheduler("pi-a").roles.signedJobFor = () => signed;
    const forwarded = mesh.scheduler("pi-c").roles.ofEvidence("job-run:x", mesh.node("pi-a").id);
    await expect(mesh.run(forwarded)).rejects.toThrow("does not run on the node that sent it");
  });

  it("is refused from a node that presents an earlier revision", async () => {
    const { mesh } = await meshWithJob({ service: true });
    const signed = mesh.scheduler("pi-a").standingJobs()[0]?.signed ?? expect.fail("No record");
    await mesh.call(pauseJob, { id: "heat" });
    await mesh.clock.advance(20_000);
    mesh.scheduler("pi-b").roles.signedJobFor = () => signed;
    const forwarded = mesh.scheduler("pi-c").roles.ofEvidence("job-run:x", mesh.node("pi-b").id);
    await expect(mesh.run(forwarded)).rejects.toThrow("has ended or changed");
  });

  it("has the role that was signed, whatever text its node presents with that signature", async () => {
    const { mesh } = await meshWithJob({ service: true });
    const { signed, ...job } = mesh.scheduler("pi-a").standingJobs()[0] ?? expect.fail("No job");
    const presenting = (changes: object) => {
      const text = JSON.stringify({ ...job, ...changes });
      mesh.scheduler("pi-b").roles.signedJobFor = () => ({ ...signed, text });
      return mesh.run(mesh.scheduler("pi-c").roles.ofEvidence("job-run:x", mesh.node("pi-b").id));
    };
    const genuine = await presenting({});
    const spec = { ...job.spec, role: "admin" };
    expect(await presenting({ spec })).toMatchObject({ role: genuine.role, intents: genuine.intents });
    const oneOff = await presenting({
      id: "01JGFJJZ000000000000000000",
      spec: { ...spec, service: false },
      targets: [mesh.node("pi-b").id],
      expiresAtMs: mesh.clock.now(),
    });
    expect(oneOff.intents[0]?.digest).not.toBe(genuine.intents[0]?.digest);
  });

  it("is refused a day after a one-off job should have started", async () => {
    const { forward, mesh } = await meshWithJob({ command: ["sleep", "infinity"] });
    await mesh.clock.advance(86_400_000 + 60_000);
    await expect(forward("pi-c")).rejects.toThrow("has ended or changed");
  });
});

it("refuses a role that does not exist, also in a dry run", async () => {
  const mesh = await JobMesh.start(["pi-a"]);
  const spec = { command: ["true"], role: "gardener" };
  await expect(mesh.submit(spec)).rejects.toThrow("no role named gardener");
  await expect(mesh.call(planJob, spec)).rejects.toThrow("no role named gardener");
});
