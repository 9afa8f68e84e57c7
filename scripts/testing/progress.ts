// The output of jobs is held back, so without these lines a run would be silent for minutes.
import type { Job } from "./jobs.ts";

/** Counts the test files of a run. Its lines are plain text, so they also suit a log. */
export class Progress {
  readonly #total: number;
  readonly #running = new Map<Job, () => number>();
  #finished = 0;

  /** @param jobs their arguments must all be files */
  constructor(jobs: readonly Job[]) {
    this.#total = jobs.flatMap(({ args }) => args).length;
  }

  /** @param countFinished returns how many of the job's files have ended so far */
  start(job: Job, countFinished: () => number): void {
    this.#running.set(job, countFinished);
  }

  finish(job: Job): void {
    this.#running.delete(job);
    this.#finished += job.args.length;
  }

  /** Such as `[1:05] 312 of 900 files; running unit`. */
  describe(elapsedMs: number): string {
    const seconds = Math.floor(elapsedMs / 1000);
    const time = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
    const finished = [...this.#running.values()].reduce((sum, count) => sum + count(), this.#finished);
    const names = [...this.#running.keys()].map(({ name }) => name).join(", ");
    return `[${time}] ${finished} of ${this.#total} files${names === "" ? "" : `; running ${names}`}`;
  }
}
