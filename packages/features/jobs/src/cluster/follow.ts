// Follows the runs of a job one after another. The cursor holds all state, so any node can continue.
import { MeshError } from "@pi-controller/schema";
import { hasJobEnded, hasRunEnded, type JobProgress, type OutputPage, type Run } from "../contract/index.ts";
import type { Snapshot } from "./procedures.ts";
import { runOrder } from "./views.ts";

/** `k8s:`, optionally followed by the run's order, the state that was reported last, and the cursor of its output. */
export const CURSOR_PREFIX = "k8s:";
const CURSOR = /^k8s:(?:([\w.-]+):(waiting|running|ended):([\d-]*))?$/;

/**
 * Reports what has happened since `cursor`. The cursor stays the same if nothing has.
 *
 * @param readOutput must read after the snapshot was taken
 * @throws MeshError OUT_OF_RANGE for a malformed cursor
 */
export async function progressSince(
  { job, runs }: Snapshot,
  cursor: string | undefined,
  readOutput: (run: Run, cursor: string | undefined) => Promise<OutputPage>,
): Promise<JobProgress> {
  const match = CURSOR.exec(cursor ?? CURSOR_PREFIX);
  if (match === null) throw new MeshError("OUT_OF_RANGE", "The cursor does not belong to this job");
  const [, order = "", reported, outputCursor] = match;
  const isAhead = (run: Run) => runOrder(run) > order || (runOrder(run) === order && reported !== "ended");
  const [run, ...later] = cursor === undefined && job.kind !== "once" ? runs.slice(-1) : runs.filter(isAhead);
  const common = { job, unreachable: [] };
  if (run === undefined) {
    return { ...common, runs: [], chunks: [], cursor: cursor ?? CURSOR_PREFIX, isDone: hasJobEnded(job) };
  }
  const isSameRun = runOrder(run) === order;
  const page = await readOutput(run, isSameRun ? outputCursor : undefined);
  // The output may be ahead of the snapshot or behind it, and a run must not end before its output does.
  const hasEnded = hasRunEnded(run) && page.isDone;
  const shown: Run = hasRunEnded(run) && !hasEnded ? { ...run, ...STILL_RUNNING } : run;
  const state = hasEnded ? "ended" : shown.state;
  return {
    ...common,
    runs: isSameRun && state === reported ? [] : [shown],
    chunks: page.chunks,
    cursor: `${CURSOR_PREFIX}${runOrder(run)}:${state}:${page.cursor}`,
    isDone: hasEnded && later.length === 0 && hasJobEnded(job),
  };
}

const STILL_RUNNING = { state: "running", reason: null, exitCode: null, endedAt: null } as const;
