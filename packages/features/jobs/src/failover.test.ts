import { describe, expect, it, vi } from "vitest";
import { JobMesh } from "./testing/job-mesh.ts";

const ABC = ["pi-a", "pi-b", "pi-c"];

it.each([undefined, { cron: "1 * * * *" }])(
  "retries a run whose node goes down after the start deadline (schedule: %j)",
  async (schedule) => {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({
      name: "long",
      command: ["sleep", "600"],
      startWithinMs: 20_000,
      retries: 1,
      schedule,
    });
    await mesh.clock.advance(90_000);
    mesh.powerOff(mesh.started[0]?.node ?? "");
    await mesh.clock.advance(60_000);
    expect(mesh.started).toMatchObject([{ overlaps: 0 }, { overlaps: 0 }]);
    expect(await mesh.job(id)).toMatchObject({ state: "running" });
  },
);

it("runs a schedule's next time, but not the one whose run was lost", async () => {
  const mesh = await JobMesh.start(ABC);
  const { id } = await mesh.submit({
    name: "dose",
    command: ["sleep", "600"],
    schedule: { cron: "1 * * * *" },
  });
  await mesh.clock.advance(90_000);
  mesh.powerOff(mesh.started[0]?.node ?? "");
  await mesh.clock.advance(3_600_000);
  expect(mesh.started.map(({ at }) => at.slice(11, 16))).toEqual(["00:01", "01:01"]);
  expect(await mesh.runs(id)).toMatchObject([{ state: "lost" }, { state: "running" }]);
});

it.each([
  { kind: "schedule", spec: { schedule: { cron: "1 * * * *" } } },
  { kind: "one-off job", spec: { needs: { labels: "pond" } } },
])("does not repeat a $kind after the only node has started from an old card", async ({ spec }) => {
  const mesh = await JobMesh.start(["pi-a"]);
  await mesh.submit({ name: "dose", command: ["true"], ...spec });
  await mesh.clock.advance(1_000);
  const restore = mesh.copyCard("pi-a");
  await mesh.describe("pi-a", { labels: { pond: "" } });
  await mesh.clock.advance(600_000);
  await mesh.kill("pi-a");
  restore();
  const { runner } = mesh.machine("pi-a");
  for (const run of await runner.list()) await runner.remove(run);
  mesh.locks.notes.clear();
  const restoredAtMs = mesh.clock.now();
  mesh.machine("pi-a").ports = { oldCopy: { forgottenUntilMs: () => restoredAtMs } };
  await mesh.boot("pi-a");
  await mesh.describe("pi-a", { labels: { pond: "" } });
  await mesh.clock.advance(600_000);
  expect(mesh.started).toHaveLength(1);
});

describe.each([
  { kind: "schedule", spec: { schedule: { cron: "1 * * * *" } } },
  { kind: "one-off job", spec: {} },
])("a $kind whose run only the lost voters knew of", ({ spec }) => {
  async function resetAfterRun(retries: number) {
    const mesh = await JobMesh.start(ABC);
    const { id } = await mesh.submit({
      name: "dose",
      command: ["true"],
      needs: { labels: "pond" },
      retries,
      ...spec,
    });
    await mesh.clock.advance(1_000);
    mesh.powerOff("pi-a");
    await mesh.describe("pi-b", { labels: { pond: "" } });
    await mesh.clock.advance(600_000);
    mesh.powerOff("pi-b");
    mesh.powerOff("pi-c");
    mesh.locks.reset();
    await mesh.boot("pi-a");
    await mesh.describe("pi-a", { labels: { pond: "" } });
    await mesh.clock.advance(600_000);
    return { id, mesh };
  }

  it("is reported as lost after a reset of the voters", async () => {
    const { id, mesh } = await resetAfterRun(0);
    expect(mesh.started).toMatchObject([{ node: "pi-b" }]);
    expect(await mesh.runs(id)).toMatchObject([{ state: "lost" }]);
  });

  it("runs again if it has retries", async () => {
    expect((await resetAfterRun(1)).mesh.started).toHaveLength(2);
  });
});

it("redelivers a job to custodians that missed it, so that it survives its submitter", async () => {
  const mesh = await JobMesh.start(ABC);
  const { network } = mesh.peer("pi-a");
  const outage = vi.spyOn(network, "request").mockRejectedValue(new Error("No connection"));
  await mesh.submit({ command: ["sleep", "600"], retries: 1 }, "pi-a");
  await mesh.clock.advance(1_000);
  outage.mockRestore();
  await mesh.clock.advance(15_000);
  expect(mesh.started).toMatchObject([{ node: "pi-a" }]);
  mesh.powerOff("pi-a");
  await mesh.clock.advance(60_000);
  expect(mesh.started).toHaveLength(2);
});
