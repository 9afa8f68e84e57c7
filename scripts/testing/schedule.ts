import type { Job } from "./jobs.ts";

/**
 * Runs every job once. Whenever a slot is free, it goes to the first waiting job that may run beside the running ones.
 *
 * @param slots how many jobs may run at once
 * @throws the first error of `run`
 */
export async function runJobs(
  jobs: readonly Job[],
  slots: number,
  run: (job: Job) => Promise<void>,
): Promise<void> {
  const waiting = new Set(jobs);
  const running = new Map<Job, Promise<void>>();
  while (waiting.size > 0) {
    const ready = [...waiting].find((job) => [...running.keys()].every((other) => canShare(job, other)));
    if (ready === undefined || running.size >= slots) {
      await Promise.race(running.values());
      continue;
    }
    waiting.delete(ready);
    running.set(
      ready,
      run(ready).then(() => void running.delete(ready)),
    );
  }
  await Promise.all(running.values());
}

function canShare(one: Job, other: Job): boolean {
  const both = [one.sharing, other.sharing];
  return !both.includes("alone") && (!both.includes("cluster") || both.includes("any"));
}
