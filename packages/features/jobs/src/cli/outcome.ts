// How `pictl run` ends: its exit code and its summary.
import { exitCodeOfSignal, exitCodes, plainText } from "@pi-controller/cli-kit";
import type { Job, Run } from "../contract/index.ts";
import { exitText } from "../follow/index.ts";

/** For a run that left no exit code, because it was lost or never started. ssh uses the same. */
const NO_EXIT_CODE = 255;

type Ended = Pick<Job, "latestRuns" | "reason" | "state">;

/** The job's own exit code; for several nodes, the highest. It is 0 only if the job has succeeded. */
export function exitCodeOfJob({ latestRuns, state }: Ended): number {
  if (state === "succeeded") return exitCodes.done;
  if (state === "cancelled") return exitCodes.interrupted;
  return Math.max(0, ...latestRuns.map(exitCodeOfRun)) || NO_EXIT_CODE;
}

function exitCodeOfRun({ exitCode, signal, state }: Run): number {
  if (state === "succeeded") return exitCodes.done;
  if (signal !== null) return exitCodeOfSignal(signal);
  // An exit code has eight bits, so 256 would read as success.
  return exitCode !== null && exitCode > 0 ? Math.min(exitCode, NO_EXIT_CODE) : NO_EXIT_CODE;
}

/** A run's state with its reason, such as `pi-b: failed (exit code 3)`. */
export function runText(run: Run): string {
  const detail = exitText(run);
  const attempt = run.attempt > 1 ? ` on attempt ${run.attempt}` : "";
  return plainText(`${run.nodeName}: ${run.state}${attempt}${detail === "" ? "" : ` (${detail})`}`);
}

/** The closing lines. There are none for a single run that has succeeded. */
export function summaryOf({ latestRuns, reason, state }: Ended): string[] {
  if (latestRuns.length === 0 && state !== "succeeded") {
    return [
      state === "cancelled"
        ? "The job was cancelled"
        : plainText(`The job failed: ${reason ?? "it never ran"}`),
    ];
  }
  const others = latestRuns
    .filter((run) => run.state !== "succeeded")
    .map(runText)
    .toSorted();
  if (latestRuns.length < 2) return others;
  const count = `Succeeded on ${latestRuns.length - others.length} of ${latestRuns.length} nodes`;
  return others.length === 0 ? [count] : ["", "Summary:", ...others.map((line) => `  ${line}`), count];
}
