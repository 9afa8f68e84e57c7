import { describe, expect, it } from "vitest";
import { deleteJob, planJob } from "./contract/index.ts";
import { JobMesh } from "./testing/job-mesh.ts";

const morning = { name: "morning", command: ["true"], schedule: { cron: "0 7 * * *" } };

async function meshIn(timeZone: string | undefined): Promise<JobMesh> {
  const mesh = await JobMesh.start(["pi-a"]);
  mesh.node("pi-a").timeZone = timeZone;
  return mesh;
}

describe("a schedule that names no time zone", () => {
  it("runs in UTC in a mesh without one", async () => {
    const mesh = await meshIn(undefined);
    expect((await mesh.submit(morning)).schedule?.timeZone).toBe("UTC");
  });

  it("is planned in the mesh's zone", async () => {
    const mesh = await meshIn("Asia/Tokyo");
    const { nextRuns, timeZone } = await mesh.call(planJob, morning);
    expect([timeZone, nextRuns[0]]).toEqual(["Asia/Tokyo", "2026-01-01T22:00:00.000Z"]);
  });

  it("keeps the zone of the schedule that it replaces", async () => {
    const mesh = await meshIn("Asia/Tokyo");
    await mesh.submit(morning);
    mesh.node("pi-a").timeZone = "Europe/Berlin";
    expect((await mesh.submit(morning)).schedule?.timeZone).toBe("Asia/Tokyo");
  });

  it("does not inherit the zone of a deleted schedule", async () => {
    const mesh = await meshIn("Europe/Berlin");
    await mesh.submit({ ...morning, schedule: { cron: "@daily", timeZone: "Asia/Tokyo" } });
    await mesh.call(deleteJob, { id: "morning" });
    expect((await mesh.submit(morning)).schedule?.timeZone).toBe("Europe/Berlin");
  });
});

describe("a change of the mesh's time zone", () => {
  async function moveToTokyo(mesh: JobMesh, call = mesh.caller()): Promise<void> {
    mesh.node("pi-a").timeZone = "Asia/Tokyo";
    const { submissions } = mesh.scheduler("pi-a").api;
    await submissions.followTimeZone("Asia/Tokyo", call);
  }

  it("moves a schedule that names no zone, without running a time that has passed there", async () => {
    const mesh = await meshIn("UTC");
    await mesh.submit({ ...morning, schedule: { cron: "1 9 * * *" } });
    await mesh.clock.advance(120_000);
    await moveToTokyo(mesh);
    await mesh.clock.advance(60_000);
    expect((await mesh.job("morning")).nextRunAt).toBe("2026-01-02T00:01:00.000Z");
    expect(await mesh.runs("morning")).toEqual([]);
  });

  it("moves a paused schedule without resuming it", async () => {
    const mesh = await meshIn("UTC");
    await mesh.submit({ ...morning, paused: true });
    await moveToTokyo(mesh);
    expect(await mesh.job("morning")).toMatchObject({
      state: "paused",
      schedule: { timeZone: "Asia/Tokyo" },
    });
  });

  it("leaves another user's schedule for that user to move", async () => {
    const mesh = await meshIn("UTC");
    const { submittedBy } = await mesh.submit(morning);
    await moveToTokyo(mesh, mesh.caller({ user: "bob" }));
    expect(await mesh.job("morning")).toMatchObject({ submittedBy, schedule: { timeZone: "UTC" } });
    await moveToTokyo(mesh);
    expect((await mesh.job("morning")).schedule?.timeZone).toBe("Asia/Tokyo");
  });

  it("leaves a schedule that names the former zone", async () => {
    const mesh = await meshIn("UTC");
    await mesh.submit({ ...morning, schedule: { cron: "@daily", timeZone: "UTC" } });
    await moveToTokyo(mesh);
    expect((await mesh.job("morning")).schedule?.timeZone).toBe("UTC");
  });
});
