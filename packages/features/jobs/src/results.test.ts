import { describe, expect, it, vi } from "vitest";
import { listJobs, readRunOutput } from "./contract/index.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const ABC = ["pi-a", "pi-b", "pi-c"];
const placement = { kind: "all" } as const;

/** What `get` and `list` say once the job has expired and pi-b is off. */
async function viewsWithoutB(mesh: JobMesh, id: string): Promise<unknown[]> {
  mesh.powerOff("pi-b");
  await mesh.clock.advance(120_000);
  return [await mesh.job(id), ...(await mesh.call(listJobs, {})).items];
}

describe("the result of a job on all nodes", () => {
  it.each([
    { submitter: "pi-a", durationMs: 0 },
    { submitter: "pi-b", durationMs: 0 },
    { submitter: "pi-b", durationMs: 20_000 },
  ])("is still available after pi-b goes down (%j)", async ({ durationMs, submitter }) => {
    const mesh = await JobMesh.start(ABC);
    mesh.behaviourOf = () => ({ durationMs, exitCode: 0 });
    const { id } = await mesh.submit({ command: ["uptime"], placement }, submitter);
    await mesh.clock.advance(durationMs + 100);
    expect(await viewsWithoutB(mesh, id)).toMatchObject([{ state: "succeeded" }, { state: "succeeded" }]);
    expect(mesh.problems).toEqual([]);
  });

  it("reaches targets that get the job only after the submitter has finished", async () => {
    const mesh = await JobMesh.start(ABC);
    const { network } = mesh.peer("pi-b");
    const outage = vi.spyOn(network, "request").mockRejectedValue(new Error("No connection"));
    const { id } = await mesh.submit({ command: ["true"], placement }, "pi-b");
    await mesh.clock.advance(500);
    outage.mockRestore();
    await mesh.clock.advance(2_000);
    expect(await viewsWithoutB(mesh, id)).toMatchObject([{ state: "succeeded" }, { state: "succeeded" }]);
  });

  it("still names a submitter that has been removed", async () => {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({ command: ["true"], placement }, "pi-b");
    await mesh.clock.advance(100);
    await mesh.remove("pi-b");
    await mesh.clock.advance(120_000);
    const { state, targets } = await mesh.job(id);
    expect([state, ...targets.map(({ name }) => name)]).toEqual(["succeeded", ...ABC]);
  });

  it("is a failure if the submitter is removed before it has reported its run", async () => {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({ command: ["sleep", "10"], placement }, "pi-b");
    await mesh.clock.advance(1_000);
    mesh.powerOff("pi-b");
    await mesh.clock.advance(15_000);
    await mesh.remove("pi-b");
    await mesh.clock.advance(120_000);
    expect(await mesh.job(id)).toMatchObject({
      state: "failed",
      reason: "a removed node: its result is unknown",
    });
  });

  it("is a failure at once where root is not allowed", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const { id } = await mesh.submit({ command: ["id"], placement, asRoot: true });
    await mesh.clock.advance(100);
    expect(await mesh.job(id)).toMatchObject({
      state: "failed",
      reason: expect.stringContaining("allow-root: true"),
    });
  });

  it("says that a power cut has lost the output", async () => {
    const mesh = await JobMesh.start(["pi-a"]);
    const { id } = await mesh.submit({ command: ["sleep", "10"], placement });
    await mesh.clock.advance(1_000);
    mesh.powerOff("pi-a");
    await mesh.boot("pi-a");
    await mesh.clock.advance(1_000);
    const { chunks } = await mesh.call(readRunOutput, { id, run: mesh.started[0]?.request.id ?? "" });
    expect(chunks.map(({ base64 }) => atob(base64))).toEqual([
      expect.stringContaining("The output was lost"),
    ]);
  });

  it("is not reported as a failure while it is unknown", async () => {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({ command: ["sleep", "10"], placement }, "pi-b");
    await mesh.clock.advance(1_000);
    const unknown = { state: "waiting", reason: "pi-b: its result is unknown" };
    expect(await viewsWithoutB(mesh, id)).toMatchObject([unknown, unknown]);
    await mesh.boot("pi-b");
    await mesh.clock.advance(1_000);
    expect(await mesh.job(id)).toMatchObject({ state: "failed" });
  });
});
