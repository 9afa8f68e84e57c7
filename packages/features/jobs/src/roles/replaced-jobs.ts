import type { Clock } from "@pi-controller/runtime";
import type { AcceptedJob } from "../model/definition.ts";
import { STOP_GRACE_MS } from "../runner/runner.ts";

/** The time between SIGTERM and SIGKILL, and some more because the run's node may hear of the change later than this one. */
const GRACE_MS = STOP_GRACE_MS + 5_000;

/**
 * The revisions with a role that have just been cancelled, paused, replaced or deleted. Their runs keep the role while they
 * stop, so that a handler for SIGTERM can switch a device off.
 */
export class ReplacedJobs {
  readonly #clock: Pick<Clock, "monotonic">;
  #entries: readonly { readonly job: AcceptedJob; readonly untilMs: number }[] = [];

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  /** @param job the stored revision, which a newer one is replacing */
  add(job: AcceptedJob): void {
    if (job.spec.role === undefined) return;
    this.#prune();
    this.#entries = [{ job, untilMs: this.#clock.monotonic() + GRACE_MS }, ...this.#entries];
  }

  /** @returns the revisions of a job that are still in their grace period, the newest first */
  of(id: string): AcceptedJob[] {
    this.#prune();
    return this.#entries.map(({ job }) => job).filter((job) => job.id === id);
  }

  #prune(): void {
    this.#entries = this.#entries.filter(({ untilMs }) => this.#clock.monotonic() < untilMs);
  }
}
