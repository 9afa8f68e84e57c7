import { unlessLate } from "@pi-controller/runtime";
import type { Homes } from "../directories/homes.ts";
import type { JobStore } from "../history/job-store.ts";
import type { Loop } from "../job-loops.ts";
import { type AcceptedJob, isStanding, runsAnywhere } from "../model/definition.ts";
import { type DueWork, dueWork, timeUntilScheduled } from "../model/due-work.ts";
import {
  type Findings,
  forgottenCursorMs,
  NO_FINDINGS,
  objectionAfterCopy,
  objectionAfterReset,
  objectionTo,
} from "../model/findings.ts";
import { mismatches } from "../model/placement.ts";
import { type Attempt, givenUp, type Progress, unfinishedAttempt } from "../model/progress.ts";
import { type Ending, endRun, type RunRecord, runIdOf } from "../model/runs.ts";
import type { OldCopyWatch } from "../old-copy.ts";
import type { LocksPort, SchedulerContext } from "../ports.ts";
import { theftOf } from "../revocation.ts";
import type { JobLock } from "./job-lock.ts";
import type { StartupCheck } from "./startup-check.ts";
import { LOCK_LOST, Task, type TaskComponents } from "./task.ts";

/** Timers follow the monotonic clock, so this is how soon a jump of the wall clock, or a new label, is noticed. */
const RECHECK_MS = 30_000;
/** Long enough for the runner to report that a run has ended. */
const SETTLE_MS = 2_000;

export interface JobWorkerComponents extends TaskComponents, Pick<SchedulerContext, "trust"> {
  readonly homes: Pick<Homes, "awaitedFiles" | "isElsewhere">;
  readonly historyLostAtMs?: number | undefined;
  readonly locks: Pick<LocksPort, "resetAtMs">;
  readonly oldCopy: Pick<OldCopyWatch, "forgottenUntilMs">;
  readonly startupCheck: StartupCheck;
  readonly store: JobStore;
}

const cancelled = (reason: string): Ending => ({ state: "cancelled", reason });

/** Does this node's part of one job: starts a task for each slot that is due, and stops those that are no longer wanted. */
export class JobWorker {
  readonly #components: JobWorkerComponents;
  readonly #loop: Loop;
  readonly #lock: JobLock | undefined;
  readonly #tasks = new Map<Task, Promise<void>>();
  /** Aborts with the error of a task, so that the loop starts over from the store. */
  readonly #failure = new AbortController();
  readonly #signal: AbortSignal;
  /** Undefined while the startup check is under way. No run starts meanwhile. */
  #findings: Findings | undefined;
  readonly #checked = Promise.withResolvers<Findings>();
  #queuedMs: number | undefined;
  /** When the job was last seen not to select this node. Earlier times were not this node's to run. */
  #unselectedAtMs = 0;

  /** @param lock the job's, if it runs anywhere. The worker then ends as soon as it has no task */
  constructor(components: JobWorkerComponents, loop: Loop, lock: JobLock | undefined) {
    this.#components = components;
    this.#loop = loop;
    this.#lock = lock;
    this.#signal = AbortSignal.any([loop.signal, this.#failure.signal]);
  }

  /** Resolves when this node has nothing more to do for the job. */
  async run(): Promise<void> {
    const { clock, nodes, store } = this.#components;
    const { id, wakeup } = this.#loop;
    const checking = this.#check().catch((error: unknown) => this.#failure.abort(error));
    try {
      for (const run of store.openRuns(id, nodes.self)) this.#launch(this.#job(), run, { isInherited: true });
      // Runs that ended while the peer was away must not count as overlapping a time that is due.
      const settled = Promise.all(this.#tasks.values());
      if (this.#tasks.size > 0 && this.#job().spec.schedule !== undefined) {
        await unlessLate<unknown>(clock, SETTLE_MS, settled, async () => undefined);
      }
      for (;;) {
        this.#signal.throwIfAborted();
        const job = this.#job();
        const sleepMs = this.#step(job);
        if (this.#tasks.size === 0 && !this.#expectsWork(job)) return;
        await wakeup.sleep(sleepMs, this.#signal);
      }
    } finally {
      this.#failure.abort();
      await Promise.all([checking, ...this.#tasks.values()]);
    }
  }

  /** @returns the number of runs that are being stopped */
  stopRuns(ending: Ending): number {
    for (const task of this.#tasks.keys()) task.stop(ending);
    return this.#tasks.size;
  }

  async #check(): Promise<void> {
    const { startupCheck } = this.#components;
    const job = this.#job();
    const isNeeded = startupCheck.isNeeded(job);
    this.#findings = isNeeded ? await startupCheck.run(job, this.#signal) : NO_FINDINGS;
    if (isNeeded) this.#loop.wakeup.wake();
    this.#checked.resolve(this.#findings);
  }

  #job(): AcceptedJob {
    const job = this.#components.store.job(this.#loop.id);
    if (job === undefined) throw new Error(`The job ${this.#loop.id} is not in the store`);
    return job;
  }

  #expectsWork(job: AcceptedJob): boolean {
    if (job.state !== "active") return false;
    if (this.#findings === undefined) return true;
    if (this.#lock !== undefined) return !this.#lock.isHeld && !this.#lock.isLost;
    return isStanding(job) && !runsAnywhere(job);
  }

  /** @returns ms until the next step is needed */
  #step(job: AcceptedJob): number {
    const { journal, now, trust } = this.#components;
    const findings = this.#findings;
    const isSelected = this.#isSelected(job);
    for (const task of this.#tasks.keys()) {
      const ending = this.#reasonToStop(job, task, isSelected);
      if (ending === undefined) task.wakeup.wake();
      else task.stop(ending);
    }
    if (findings === undefined) return RECHECK_MS;
    if (!isSelected && this.#lock === undefined) this.#unselectedAtMs = now();
    // The clock may have been set back since.
    else if (trust.clock.isKnown()) this.#unselectedAtMs = Math.min(this.#unselectedAtMs, now());
    const isClockUnknown = job.spec.schedule !== undefined && !trust.clock.isKnown();
    if (job.state !== "active" || !isSelected || isClockUnknown || this.#lock?.isHeld === false)
      return RECHECK_MS;

    this.#skipForgottenTimes(job, findings);
    const stored = journal.progressOf(job);
    const progress = {
      ...stored,
      cursorMs: Math.max(stored.cursorMs, job.spec.schedule ? this.#responsibleSinceMs(stored) : 0),
    };
    // A target has accepted its job in time, and may wait longer than that for its turn.
    const timing = this.#lock === undefined ? { ...job, expiresAtMs: null } : job;
    const situation = { nowMs: now(), isBusy: this.#tasks.size > 0, queuedUntilMs: this.#queuedMs };
    const work = dueWork(timing, progress, situation);
    this.#apply(job, progress, work);
    const cursorMs = work.queuedMs ?? work.cursorMs;
    return Math.min(timeUntilScheduled(job, { ...progress, cursorMs }, now()), RECHECK_MS);
  }

  /**
   * Advances a schedule past the times that may have run since this card was copied. Stored, because only this process
   * knows of them.
   */
  #skipForgottenTimes(job: AcceptedJob, findings: Findings): void {
    const { now, oldCopy, store } = this.#components;
    const cursorMs = Math.max(forgottenCursorMs(findings, now()), oldCopy.forgottenUntilMs());
    if (cursorMs === 0 || job.spec.schedule === undefined) return;
    const progress = store.progress(job.id);
    if (cursorMs > progress.cursorMs && timeUntilScheduled(job, progress, cursorMs) === 0)
      store.update(job.id, { progress: { ...progress, cursorMs }, isDurable: true });
  }

  /** A target does not catch up on times from before it joined the mesh, was selected, or lost its history. */
  #responsibleSinceMs({ cursorMs }: Progress): number {
    const { historyLostAtMs = 0, nodes, now, trust } = this.#components;
    // A membership can be signed again later, so its date counts only until this node has dealt with a time.
    if (this.#lock !== undefined || cursorMs > 0) return this.#unselectedAtMs;
    const joinedAtMs = Date.parse(trust.view.members.get(nodes.self)?.issuedAt ?? "");
    return Math.max(this.#unselectedAtMs, historyLostAtMs, joinedAtMs <= now() ? joinedAtMs : 0);
  }

  #apply(job: AcceptedJob, progress: Progress, work: DueWork): void {
    const { journal, nodes, now, store } = this.#components;
    const { cursorMs, queuedMs, skipped } = work;
    const start = work.start && this.#withoutBackoffAfterStop(job, work.start);
    if (queuedMs !== undefined) this.#queuedMs = queuedMs;
    if (queuedMs !== undefined && job.spec.schedule?.overlap === "replace") {
      this.stopRuns(cancelled("replaced by the next scheduled run"));
    }
    // After the clock was corrected, times can come due that have been dealt with.
    const isNew = ({ id }: RunRecord): boolean => store.run(id) === undefined;
    const skips = skipped
      .map(({ reason, slot }) =>
        endRun(journal.newRun(job, { slot, attempt: 1, failures: 0 }), { state: "skipped", reason }, now()),
      )
      .filter(isNew);
    // A clock that jumped ahead has recorded times as missed that had not come yet.
    const hasNotRun = (run: RunRecord): boolean => isNew(run) || store.run(run.id)?.state === "skipped";
    const runs = (start === undefined ? [] : [journal.newRun(job, start)]).filter(hasNotRun);
    const abandoned = this.#tasks.size === 0 ? unfinishedAttempt(progress) : undefined;
    let latest: Progress["latest"];
    if (start !== undefined && runs.length > 0) latest = { ...start, node: nodes.self, phase: "pending" };
    else if (abandoned !== undefined && !job.spec.service) latest = givenUp(abandoned);
    if (latest === undefined && cursorMs === progress.cursorMs) return;
    journal.record(job, {
      runs: [...skips, ...runs],
      progress: { revision: job.revision, cursorMs, ...(latest && { latest }) },
    });
    for (const run of runs) this.#launch(job, run, { isInherited: false });
  }

  /** A service that a user has restarted starts at once, however often it had failed. */
  #withoutBackoffAfterStop(job: AcceptedJob, next: Attempt): Attempt {
    const { nodes, store } = this.#components;
    const previous = store.run(runIdOf(job.id, { ...next, attempt: next.attempt - 1 }, nodes.self));
    return job.spec.service && previous?.state === "cancelled" ? { ...next, failures: 0 } : next;
  }

  #launch(job: AcceptedJob, run: RunRecord, { isInherited }: { readonly isInherited: boolean }): void {
    const { locks, nodes, now, oldCopy } = this.#components;
    const task = new Task(this.#components, {
      job,
      run,
      lock: this.#lock,
      objectionTo: async (next) => {
        const findings = await this.#checked.promise;
        return (
          objectionTo(job, next, findings, now()) ??
          (this.#lock && objectionAfterReset(job, next, locks.resetAtMs(), now())) ??
          objectionAfterCopy(
            job,
            { isAlone: nodes.all().length === 1, isInherited },
            oldCopy.forgottenUntilMs(),
          )
        );
      },
    });
    const ended = task
      .run(this.#signal)
      .catch((error: unknown) => this.#failure.abort(error))
      .finally(() => {
        this.#tasks.delete(task);
        this.#loop.wakeup.wake();
      });
    this.#tasks.set(task, ended);
  }

  #isSelected(job: AcceptedJob): boolean {
    const { homes, members, nodes } = this.#components;
    const { placement } = job.spec;
    if (this.#lock !== undefined) {
      // A new revision may need another node, so it is offered afresh.
      return runsAnywhere(job) && job.revision === this.#lock.revision && !homes.isElsewhere(job);
    }
    if (!isStanding(job)) return job.targets.includes(nodes.self);
    if (placement.kind === "nodes") return placement.nodes.includes(nodes.self);
    if (placement.kind !== "all" && placement.kind !== "selector") return false;
    const facts = members.ownFacts();
    return (
      (placement.kind === "all" || facts.hasLabels(placement.selector)) &&
      mismatches(job.spec, facts).length === 0
    );
  }

  /** A scheduled run may finish after its job was paused or changed. */
  #reasonToStop(job: AcceptedJob, task: Task, isSelected: boolean): Ending | undefined {
    if (job.state === "cancelled" || job.state === "deleted") return cancelled(`the job was ${job.state}`);
    const schedule = job.copyOf === undefined ? undefined : this.#components.store.job(job.copyOf);
    // A copy that is newer belongs to a schedule of the same name, which has not arrived yet.
    if (schedule?.state === "deleted" && schedule.submittedAtMs >= job.submittedAtMs)
      return cancelled("the job was deleted");
    if (this.#lock?.isLost) return LOCK_LOST;
    // A run that has not started fails by itself. A copy is signed by whoever has triggered it, so its schedule counts too.
    const theft =
      (task.hasStarted ? theftOf(this.#components, task.job) : undefined) ??
      (schedule && schedule.submittedAtMs <= job.submittedAtMs
        ? theftOf(this.#components, schedule)
        : undefined);
    if (theft !== undefined) return cancelled(theft);
    if (runsAnywhere(job) !== (this.#lock !== undefined)) return cancelled("the job's placement has changed");
    if (!task.job.spec.service && !job.spec.service) return undefined;
    if (task.slot !== job.revision)
      return cancelled(`the job was ${job.state === "paused" ? "paused" : "changed"}`);
    return isSelected ? undefined : cancelled("the job no longer selects this node");
  }
}
