import type { JobResult } from "./run-job.ts";

const SLOWEST_FILES = 10;
const MAX_HEADLINE_LENGTH = 400;

export interface Summary {
  /** Ends with the line `N passed, N failed, N skipped`. */
  readonly text: string;
  /** False if anything failed, or if no test passed. */
  readonly ok: boolean;
}

/** Sums up a run. Failures are repeated, because thousands of lines may follow the place where a test failed. */
export function summarize(results: readonly JobResult[], failedChecks: readonly string[]): Summary {
  const files = results.flatMap((result) => result.files);
  const total = (key: "passed" | "failed" | "skipped"): number =>
    files.reduce((sum, file) => sum + file[key], 0);
  const failed = [...failedChecks, ...results.filter(({ ok }) => !ok).map(({ name }) => name)];
  const slowest = files
    .toSorted((one, other) => other.durationMs - one.durationMs)
    .slice(0, SLOWEST_FILES)
    .map(({ path, durationMs }) => `${(durationMs / 1000).toFixed(1).padStart(7)} s  ${path}`);
  const failures = files.flatMap((file) => file.failures);
  const lines = [
    ...failures.map((failure) => `${failure}\n`),
    ...(slowest.length > 0 ? ["Slowest files:", ...slowest] : []),
    ...failures.map((failure) => `failed: ${headline(failure)}`),
    ...(failed.length > 0 ? [`failed: ${failed.join(", ")}`] : []),
    `${total("passed")} passed, ${total("failed")} failed, ${total("skipped")} skipped`,
  ];
  return { text: lines.join("\n"), ok: failed.length === 0 && total("passed") > 0 };
}

/** A test's name and the first line of its error. CI repeats these lines at the very end, where a shortened log still has them. */
function headline(failure: string): string {
  return failure.split("\n", 2).join(": ").slice(0, MAX_HEADLINE_LENGTH);
}
