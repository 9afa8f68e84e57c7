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
