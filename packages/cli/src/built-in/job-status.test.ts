import { expect, it } from "vitest";
import { standingJobsText } from "./job-status.ts";

it("counts schedules and services", () => {
  const text = standingJobsText([
    { name: "web", kind: "service", state: "waiting", reason: "pi-a: failed once (exited with code 3)" },
    { name: "pump", kind: "service", state: "running", reason: null },
    { name: "backup", kind: "schedule", state: "scheduled", reason: null },
  ]);
  expect(text).toBe("1 schedule, 2 services");
});
