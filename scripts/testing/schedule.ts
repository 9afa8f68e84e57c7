import type { Job } from "./jobs.ts";

export interface Capacity {
  /** How many jobs may always run at once. */
  readonly slots: number;
  /** Watches the machine for some seconds. Resolves to whether much of its CPU time went unused; never rejects. */
  readonly staysIdle: () => Promise<boolean>;
}

/**
 * Runs every job once. Whenever a slot is free, it goes to the first waiting job that may run beside the running ones. While
 * the running jobs are only waiting for something, one more may start.
 *
 * @throws the first error of `run`
 */
export async function runJobs(
  jobs: readonly Job[],
  { slots, staysIdle }: Capacity,
  run: (job: Job) => Promise<void>,
): Promise<void> {
  const waiting = new Set(jobs);
  const running = new Map<Job, Promise<void>>();

  /** Waits for the end of a job, or of an observation of the machine. */
  async function findsSpareSlot(job: Job | undefined): Promise<boolean> {
    const ended = Promise.race(running.values()).then(() => false);
    // Clusters and latency tests never get a second neighbour.
    const isEligible = running.size === slots && [job, ...running.keys()].every(isTolerant);
    return isEligible ? Promise.race([ended, staysIdle()]) : ended;
  }

  while (waiting.size > 0) {
    const ready = [...waiting].find((job) => [...running.keys()].every((other) => canShare(job, other)));
    const mayStart = (ready !== undefined && running.size < slots) || (await findsSpareSlot(ready));
    if (ready === undefined || !mayStart) continue;
    waiting.delete(ready);
    running.set(
      ready,
      run(ready).then(() => void running.delete(ready)),
    );
  }
  await Promise.all(running.values());
}

function isTolerant(job: Job | undefined): boolean {
  return job?.sharing === "any";
}

function canShare(one: Job, other: Job): boolean {
  const both = [one.sharing, other.sharing];
  return !both.includes("alone") && (!both.includes("cluster") || both.includes("any"));
}
