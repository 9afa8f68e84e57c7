import { Wakeup } from "../job-loops.ts";
import { type AcceptedJob, isStanding } from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import type { JobStore } from "./job-store.ts";

/** A run that has nothing to wait for records its start much sooner. */
export const PROMPT_START_MS = 50;

export interface DurabilityComponents extends Pick<SchedulerContext, "clock" | "nodes"> {
  readonly store: JobStore;
}

/**
 * Resolves once an accepted job is on the disk. If its run starts here at once, one sync covers both the job and that start.
 *
 * @throws the disk's error
 */
export async function makeDurable(
  { clock, nodes, store }: DurabilityComponents,
  job: AcceptedJob,
): Promise<void> {
  if (job.state !== "active" || isStanding(job)) return store.synced(job.id);
  if (!job.targets.includes(nodes.self)) return store.sync(job.id);
  const hasStarted = (): boolean =>
    store.runs(job.id, 1, nodes.self).some(({ startedAt }) => startedAt !== null);
  const untilMs = clock.monotonic() + PROMPT_START_MS;
  const wakeup = new Wakeup(clock);
  const unsubscribe = store.observe(job.id, () => wakeup.wake());
  try {
    while (!hasStarted()) {
      if (clock.monotonic() >= untilMs) return await store.sync(job.id);
      await wakeup.sleep(untilMs - clock.monotonic());
    }
    await store.synced(job.id);
  } finally {
    unsubscribe();
  }
}
