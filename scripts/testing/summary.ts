import { isFlaky, type Outcome } from "./retry.ts";
import type { JobResult } from "./run-job.ts";

const SLOWEST_FILES = 10;
const MAX_HEADLINE_LENGTH = 400;
/** More flaky files than this fail a run. `.ci/run` applies the same limit to the sum of its two runs. */
const MAX_FLAKY_FILES = 2;

export interface Summary {
  /** Ends with the line `N passed, N failed, N skipped`. */
  readonly text: string;
  /** False if anything failed, too many files were flaky, or no test passed. */
  readonly ok: boolean;
}

/** Sums up a run. Failures are repeated, because thousands of lines may follow the place where a test failed. */
export function summarize(outcomes: readonly Outcome[], failedChecks: readonly string[]): Summary {
  const files = outcomes.flatMap((outcome) => outcome.files);
  const total = (key: "passed" | "failed" | "skipped"): number =>
    files.reduce((sum, file) => sum + file[key], 0);
  const flaky = outcomes.filter(isFlaky).flatMap(({ firstFailure }) => firstFailure ?? []);
  const failed = [
    ...failedChecks,
    ...outcomes.filter(({ ok }) => !ok).map(({ job }) => job.name),
    ...(flaky.length > MAX_FLAKY_FILES
      ? [`${flaky.length} flaky files (${MAX_FLAKY_FILES} are allowed)`]
      : []),
  ];
  const slowest = files
    .toSorted((one, other) => other.durationMs - one.durationMs)
    .slice(0, SLOWEST_FILES)
    .map(({ path, durationMs }) => `${(durationMs / 1000).toFixed(1).padStart(7)} s  ${path}`);
  const failures = outcomes.flatMap(failuresOf);
  const lines = [
    ...flaky.flatMap(failuresOf).map((failure) => `Failed only the first time: ${failure}\n`),
    ...failures.map((failure) => `${failure}\n`),
    ...(slowest.length > 0 ? ["Slowest files:", ...slowest] : []),
    ...flaky.map(
      (result) => `flaky: ${headline(failuresOf(result)[0] ?? `${result.job.name}\nvitest failed`)}`,
    ),
    ...failures.map((failure) => `failed: ${headline(failure)}`),
    ...(failed.length > 0 ? [`failed: ${failed.join(", ")}`] : []),
    `${total("passed")} passed, ${total("failed")} failed, ${total("skipped")} skipped`,
  ];
  return { text: lines.join("\n"), ok: failed.length === 0 && total("passed") > 0 };
}

function failuresOf({ files }: JobResult): string[] {
  return files.flatMap((file) => file.failures);
}

/** A test's name and the first line of its error. CI repeats these lines at the very end, where a shortened log still has them. */
function headline(failure: string): string {
  return failure.split("\n", 2).join(": ").slice(0, MAX_HEADLINE_LENGTH);
}
