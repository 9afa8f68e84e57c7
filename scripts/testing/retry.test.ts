import { describe, expect, it, vi } from "vitest";
import type { Job } from "./jobs.ts";
import { file, job } from "./results.fixture.ts";
import { fileRunsOf, isFlaky, retryFailures } from "./retry.ts";

const passed = (of: Job, seconds = 1) => ({ job: of, ok: true, files: [file(seconds)] });
const failed = (of: Job, seconds = 1) => ({ job: of, ok: false, files: [file(seconds, { failed: 1 })] });

describe("retryFailures", () => {
  it("runs only failed jobs that may be retried, alone and once", async () => {
    const run = vi.fn(async (again: Job) => failed(again));
    await retryFailures([passed(job("a")), failed(job("b")), failed(job("unit", { isRetried: false }))], run);
    expect(run.mock.calls).toEqual([[job("b", { sharing: "alone" })]]);
  });

  it("counts a job as flaky only if its second run passes", async () => {
    const run = async (again: Job) => (again.name === "b" ? passed(again) : failed(again));
    const outcomes = await retryFailures([passed(job("a")), failed(job("b")), failed(job("c"))], run);
    expect(outcomes.map(isFlaky)).toEqual([false, true, false]);
  });
});

describe("fileRunsOf", () => {
  it("gives each file its duration and result", () => {
    const outcomes = [
      passed(job("a"), 1),
      { ...passed(job("b"), 2), firstFailure: failed(job("b")) },
      failed(job("c"), 3),
    ];
    expect(Object.fromEntries(fileRunsOf(outcomes))).toEqual({
      "file-1": { durationMs: 1_000, result: "passed" },
      "file-2": { durationMs: 2_000, result: "flaky" },
      "file-3": { durationMs: 3_000, result: "failed" },
    });
  });

  it("leaves out skipped files and runs a year ahead", () => {
    const skipped = { ...passed(job("a")), files: [file(1, { passed: 0, skipped: 1 })] };
    expect(fileRunsOf([skipped, passed(job("b", { yearAhead: true }))]).size).toBe(0);
  });
});
