import { expect, it } from "vitest";
import { sampleJob, sampleRun } from "../testing/sample-views.ts";
import { exitCodeOfJob, summaryOf } from "./outcome.ts";

const succeeded = sampleRun("pi-a", { state: "succeeded", exitCode: 0 });
const failed = sampleRun("pi-b", { state: "failed", exitCode: 3 });
const killed = sampleRun("pi-c", { state: "failed", signal: "SIGKILL", reason: "out of memory" });
const lost = sampleRun("pi-d", { state: "lost" });
const stoppedCleanly = sampleRun("pi-e", { state: "failed", exitCode: 0, reason: "time limit" });

it.each([
  [0, "succeeded", [succeeded]],
  [3, "failed", [succeeded, failed]],
  [137, "failed", [failed, killed]],
  [255, "failed", [succeeded, lost]],
  [255, "failed", [stoppedCleanly]],
  [255, "failed", []],
  [130, "cancelled", [succeeded]],
] as const)("exits with %i for a job in the state %s (%#)", (code, state, runs) => {
  expect(exitCodeOfJob(sampleJob(runs, { state }))).toBe(code);
});

it("prints a summary for several nodes, but not for a single successful run", () => {
  expect(summaryOf(sampleJob([killed, succeeded, failed], { state: "failed" }))).toEqual([
    "",
    "Summary:",
    "  pi-b: failed (exit code 3)",
    "  pi-c: failed (out of memory)",
    "Succeeded on 1 of 3 nodes",
  ]);
  expect(summaryOf(sampleJob([succeeded], { state: "succeeded" }))).toEqual([]);
});
