import type { Job } from "./jobs.ts";

export interface Capacity {
  /** How many jobs may always run at once. */
  readonly slots: number;
  /** How many may run at once while they leave CPU time unused. */
  readonly maxSlots: number;
  /** Watches the machine for some seconds. Resolves to whether much of its CPU time went unused; never rejects. */
  readonly staysIdle: () => Promise<boolean>;
}

/**
 * Runs every job once, in the given order. While the running jobs are only waiting for something, more of them start.
 *
 * @throws the first error of `run`
 */
export async function runJobs(
  jobs: readonly Job[],
  { slots, maxSlots, staysIdle }: Capacity,
  run: (job: Job) => Promise<void>,
): Promise<void> {
  const running = new Map<Job, Promise<void>>();

  /** Resolves to false at the end of another job or of an observation of the machine, after which the answer may differ. */
  async function hasRoomFor(job: Job): Promise<boolean> {
    const canShare = [...running.keys()].every(
      ({ sharing }) => sharing === job.sharing && sharing !== "alone",
    );
    if (canShare && running.size < slots) return true;
    const ended = Promise.race(running.values()).then(() => false);
    const mayOverbook = canShare && job.sharing === "any" && running.size < maxSlots;
    return mayOverbook ? Promise.race([ended, staysIdle()]) : ended;
  }

  for (const job of jobs) {
    let hasRoom = false;
    while (!hasRoom) hasRoom = await hasRoomFor(job);
    running.set(
      job,
      run(job).then(() => void running.delete(job)),
    );
  }
  await Promise.all(running.values());
}
