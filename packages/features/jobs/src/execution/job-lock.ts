import { isDeepStrictEqual } from "node:util";
import { abortable, errorMessage, SerialQueue, SingleTimer, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type AcceptedJob, lockNameOf } from "../model/definition.ts";
import { isOvertaken, mergeProgress, NO_PROGRESS, type Progress, parseNote } from "../model/progress.ts";
import type { Lease, LocksPort, SchedulerContext } from "../ports.ts";
import { DEADLINE_MARGIN_MS } from "../runner/runner.ts";

/** Early, so that a peer can restart in the time that remains. */
const RENEW_AFTER_FRACTION = 1 / 5;
const RETRY_MS = 500;
const RECOVERY_RETRY_MS = 2_000;
/** How long the note outlasts a one-off job's expiry, to allow for clock skew. */
const NOTE_MARGIN_MS = 3_600_000;
/** Every run renews the note, and the custodians remember it too. */
const STANDING_NOTE_MS = 35 * 86_400_000;

export interface JobLockComponents extends Pick<SchedulerContext, "clock" | "logger" | "nodes" | "now"> {
  readonly locks: LocksPort;
}

export interface JobLockOptions {
  readonly job: AcceptedJob;
  readonly lease: Lease;
  /** The lease was stored by an earlier process, so it counts only once it has been renewed. */
  readonly isRestored: boolean;
  /** Called after each renewal, and when the lock is lost. */
  readonly onChange: () => void;
  /** Called with the note when a restored lease is first renewed. */
  readonly onNote: (progress: Progress) => void;
}

/** @returns undefined if another node holds the job's lock. @throws MeshError UNAVAILABLE */
export function acquireJobLock(
  { locks, nodes }: JobLockComponents,
  job: AcceptedJob,
): Promise<Lease | undefined> {
  return locks.acquire({ name: lockNameOf(job), ttlMs: job.spec.leaseMs, holder: nodes.self, waitMs: 0 });
}

/** The lock of an "anywhere" job while this node has it: renews the lease, and writes the job's progress into its note. */
export class JobLock {
  readonly #components: JobLockComponents;
  readonly #options: JobLockOptions;
  readonly #renewal: SingleTimer;
  readonly #expiry: SingleTimer;
  readonly #writes = new SerialQueue();
  #deadlineMs = Number.NEGATIVE_INFINITY;
  #isLost = false;
  #mayRelease = true;
  #inherited: Progress = NO_PROGRESS;
  /** What this holder has written. A note that it has only read may be known to a minority, so it is written again. */
  #noted: Progress = NO_PROGRESS;

  constructor(components: JobLockComponents, options: JobLockOptions) {
    this.#components = components;
    this.#options = options;
    this.#renewal = new SingleTimer(components.clock, () => void this.#renew());
    this.#expiry = new SingleTimer(components.clock, () => this.#lose());
  }

  get token(): number {
    return this.#options.lease.token;
  }

  /** The revision of the job for which this node took the lock. */
  get revision(): number {
    return this.#options.job.revision;
  }

  /** No run may be alive after this, on the monotonic clock. */
  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  /** While a renewal is overdue and may still succeed, the lock is neither held nor lost. */
  get isHeld(): boolean {
    return !this.#isLost && this.#components.clock.monotonic() < this.#deadlineMs - DEADLINE_MARGIN_MS;
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  get #isConfirmed(): boolean {
    return Number.isFinite(this.#deadlineMs);
  }

  start(): void {
    const { isRestored, lease } = this.#options;
    if (!isRestored) return this.#adopt(lease);
    this.#expiry.set(lease.ttlMs);
    void this.#renew();
  }

  /** Stops renewing. The lease stays valid, so that the next process can take it over. */
  stop(): void {
    this.#isLost = true;
    this.#renewal.cancel();
    this.#expiry.cancel();
  }

  /** Gives the lock up, but lets nobody have it before the lease runs out. */
  abandon(): void {
    this.#mayRelease = false;
    this.#lose();
  }

  /** Call it only once no run is alive. */
  async release(): Promise<void> {
    this.stop();
    if (this.#mayRelease) await this.#releaseLease(this.#options.lease);
  }

  /**
   * Makes progress known to later holders, trying for as long as the lock is this node's.
   *
   * @returns false if the lock was lost first; the note may or may not have been written
   * @throws the signal's reason
   */
  async write(
    progress: Progress,
    signal: AbortSignal,
    onFailure?: (reason: string) => void,
  ): Promise<boolean> {
    while (!this.#isLost) {
      try {
        if (!this.#isConfirmed) throw new MeshError("UNAVAILABLE", "The job's lock has not been renewed yet");
        await abortable(
          this.#writes.run(() => this.#setNote(this.#options.lease, progress)),
          signal,
        );
        return true;
      } catch (error) {
        signal.throwIfAborted();
        onFailure?.(errorMessage(error));
        await sleep(this.#components.clock, RETRY_MS, signal);
      }
    }
    return false;
  }

  /**
   * Makes the result of a run known, acquiring the lock again if it was lost. It waits until a majority can be reached,
   * because only then is it known whether the result counts.
   *
   * @returns false if another node has taken the job over
   * @throws the signal's reason
   */
  async commit(progress: Progress, signal: AbortSignal): Promise<boolean> {
    const { clock, logger } = this.#components;
    if (await this.write(progress, signal)) return true;
    for (;;) {
      try {
        const isCommitted = await abortable(this.#commitLate(progress), signal);
        if (isCommitted !== undefined) return isCommitted;
      } catch (error) {
        signal.throwIfAborted();
        logger.debug({ error, job: this.#options.job.id }, "Could not record the result of a run yet");
      }
      await sleep(clock, RECOVERY_RETRY_MS, signal);
    }
  }

  /** @returns undefined while another node has the lock, and has not moved on yet */
  async #commitLate(progress: Progress): Promise<boolean | undefined> {
    const { job } = this.#options;
    const { latest } = progress;
    const lease = await acquireJobLock(this.#components, job);
    try {
      const noted = parseNote((lease ?? (await this.#components.locks.inspect(lockNameOf(job)))).note);
      if (latest !== undefined && isOvertaken(latest, noted)) return false;
      if (lease === undefined) return undefined;
      await this.#setNote(lease, mergeProgress(noted, progress));
      return true;
    } finally {
      if (lease !== undefined) await this.#releaseLease(lease);
    }
  }

  async #setNote(lease: Lease, progress: Progress): Promise<void> {
    const { locks, now } = this.#components;
    const { expiresAtMs } = this.#options.job;
    const keepMs =
      expiresAtMs === null ? STANDING_NOTE_MS : Math.max(expiresAtMs - now(), 0) + NOTE_MARGIN_MS;
    const merged = [this.#inherited, this.#noted, progress].reduce(mergeProgress);
    if (isDeepStrictEqual(merged, this.#noted)) return;
    await locks.setNote(lease, JSON.stringify(merged), Math.min(keepMs, STANDING_NOTE_MS));
    this.#noted = merged;
  }

  async #releaseLease(lease: Lease): Promise<void> {
    const { locks, logger } = this.#components;
    await locks.release(lease).catch((error: unknown) => {
      logger.debug({ error, lock: lease.name }, "Could not release a job's lock; it will expire");
    });
  }

  async #renew(): Promise<void> {
    const { locks, logger } = this.#components;
    try {
      const renewed = await locks.renew(this.#options.lease);
      if (this.#isLost) return;
      if (renewed === undefined) return this.#lose();
      // The previous process may have written a note just before a power cut lost its local record.
      if (!this.#isConfirmed) {
        this.#inherited = parseNote(renewed.note);
        this.#options.onNote(this.#inherited);
      }
      this.#adopt(renewed);
      this.#options.onChange();
    } catch (error) {
      logger.debug({ error, job: this.#options.job.id }, "Could not renew a job's lock");
      if (!this.#isLost) this.#renewal.set(RETRY_MS);
    }
  }

  #adopt({ ttlMs, validUntilMs }: Lease): void {
    this.#deadlineMs = validUntilMs;
    this.#renewal.set(ttlMs * RENEW_AFTER_FRACTION);
    this.#expiry.set(validUntilMs - this.#components.clock.monotonic());
  }

  #lose(): void {
    this.stop();
    this.#options.onChange();
  }
}
