import { abortable, errorMessage, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { JobStore } from "../history/job-store.ts";
import type { Journal } from "../history/journal.ts";
import { Wakeup } from "../job-loops.ts";
import { type AcceptedJob } from "../model/definition.ts";
import { DEFAULT_START_WITHIN_MS } from "../model/due-work.ts";
import { RESTORED, VOTERS_RESET } from "../model/findings.ts";
import { ROOT_NOT_ALLOWED } from "../model/placement.ts";
import type { LatestAttempt, Progress } from "../model/progress.ts";
import {
  asRestart,
  type Ending,
  endingOf,
  endRun,
  isSameReason,
  type RunRecord,
  retryDelayOf,
  retryOf,
  shortened,
  timestampOf,
} from "../model/runs.ts";
import type { SchedulerContext } from "../ports.ts";
import { demandNotSuspended, withLostRole } from "../revocation.ts";
import type { RunExit, Runner } from "../runner/runner.ts";
import type { CapacityTracker } from "./capacity.ts";
import type { JobLock } from "./job-lock.ts";
import type { OverlapGuard } from "./overlap-guard.ts";
import { closeDirectory, openDirectory, type RunDirectoryComponents } from "./run-directory.ts";
import { runRequestOf } from "./run-request.ts";
import {
  combineSupplies,
  gatherSupplies,
  pinsFor,
  type Supplies,
  type SupplyComponents,
} from "./supplies.ts";
import { awaitTurn, type TurnComponents } from "./turns.ts";

export const LOCK_LOST: Ending = { state: "lost", reason: "its node lost the job's lock" };
const RETRY_MS = 3_000;
/** Disk space that the runner uses for a run without output. */
const RUN_OVERHEAD_BYTES = 4_096;

export interface TaskComponents
  extends RunDirectoryComponents,
    SupplyComponents,
    TurnComponents,
    Pick<SchedulerContext, "now"> {
  readonly capacity: CapacityTracker;
  readonly journal: Journal;
  readonly overlap: OverlapGuard;
  readonly runner: Runner;
  readonly store: Pick<JobStore, "job" | "progress" | "synced">;
}

export interface TaskOptions {
  readonly job: AcceptedJob;
  /** New, or left open by an earlier process. */
  readonly run: RunRecord;
  /** Required for an "anywhere" job. */
  readonly lock: JobLock | undefined;
  /** Awaited before each attempt. @returns how the run ends if it must not start */
  readonly objectionTo: (run: RunRecord) => Promise<Ending | undefined>;
}

/** Takes one slot of a job through its attempts on this node: wait, start, watch, record, and retry. */
export class Task {
  readonly job: AcceptedJob;
  readonly wakeup: Wakeup;
  readonly #components: TaskComponents;
  readonly #lock: JobLock | undefined;
  readonly #objectionTo: TaskOptions["objectionTo"];
  readonly #stopping = new AbortController();
  #run: RunRecord;
  #stop: Ending | undefined;

  constructor(components: TaskComponents, { job, lock, objectionTo, run }: TaskOptions) {
    this.job = job;
    this.wakeup = new Wakeup(components.clock);
    this.#components = components;
    this.#run = run;
    this.#lock = lock;
    this.#objectionTo = objectionTo;
  }

  get slot(): number {
    return this.#run.slot;
  }

  /** Whether the current attempt has a process, or is about to. */
  get hasStarted(): boolean {
    return this.#run.startedAt !== null;
  }

  /** Ends the current run, and makes no further attempt. */
  stop(ending: Ending): void {
    this.#stop ??= ending;
    this.#stopping.abort();
  }

  /** @param signal leaves the run as it is, for the next process to pick up */
  async run(signal: AbortSignal): Promise<void> {
    const { overlap } = this.#components;
    overlap.enter(this, this.#run);
    try {
      await this.#runAttempts(signal);
    } finally {
      overlap.leave(this);
    }
  }

  async #runAttempts(signal: AbortSignal): Promise<void> {
    for (let hasNext = true; hasNext;) {
      const { id } = this.#run;
      try {
        const isInherited = this.#run.startedAt !== null;
        const refusal = isInherited ? undefined : await this.#start(signal);
        const ending = refusal ?? (await this.#watch(isInherited, signal));
        await pinsFor(this.#components, this.job)?.release(id);
        await closeDirectory(this.#components, this.job, id);
        hasNext = await this.#finish(ending, signal);
      } finally {
        this.#components.capacity.release(id);
      }
    }
  }

  /** @returns how the run ends if it does not start */
  async #start(signal: AbortSignal): Promise<Ending | undefined> {
    const { now, runner, store } = this.#components;
    const supplies = await this.#prepareInTime(signal);
    if ("state" in supplies) return supplies;
    const { enforcesLimits } = await runner.capabilities();
    const fencingToken = this.#lock === undefined ? null : String(this.#lock.token);
    if (this.#stop !== undefined) return this.#stop;
    // Stored durably before the process starts, so that a crash cannot make it start twice.
    const starting = {
      ...this.#run,
      reason: null,
      startedAt: timestampOf(now()),
      fencingToken,
      enforcesLimits,
    };
    this.#save(starting, { progress: this.#progressAt("started"), isDurable: true });
    try {
      await store.synced(this.job.id);
      // A slow disk leaves time for a cancellation, or for the lock to be lost.
      if (this.#stopping.signal.aborted) return this.#stop;
      if (this.#lock?.isLost === true) return LOCK_LOST;
      await runner.start({
        ...runRequestOf(this.job, starting, supplies),
        deadlineMs: this.#lock?.deadlineMs,
      });
      return undefined;
    } catch (error) {
      // The failure may have come after the process began.
      await runner.signal(starting.id, "SIGKILL");
      await runner.wait(starting.id);
      // This fails too if the root helper is down. The files are then removed with the run's history.
      await runner.remove(starting.id).catch(() => undefined);
      return { state: "failed", reason: `could not start: ${errorMessage(error)}` };
    }
  }

  async #prepareInTime(signal: AbortSignal): Promise<Ending | Supplies> {
    const { clock, now } = this.#components;
    const { spec } = this.job;
    const delayMs = retryDelayOf(spec, this.#run);
    const ageMs = Math.max(now() - Date.parse(this.#run.createdAt), 0);
    const leftMs = delayMs + (spec.startWithinMs ?? DEFAULT_START_WITHIN_MS) - ageMs;
    const late = new AbortController();
    const timer = spec.service ? undefined : clock.setTimer(() => late.abort(), leftMs);
    if (!spec.service && leftMs <= 0) late.abort();
    const waiting = AbortSignal.any([signal, this.#stopping.signal, late.signal]);
    try {
      waiting.throwIfAborted();
      if (delayMs > ageMs) await sleep(clock, delayMs - ageMs, waiting);
      return await this.#prepare(waiting);
    } catch (error) {
      signal.throwIfAborted();
      if (this.#stop !== undefined) return this.#stop;
      const cause = this.#run.reason === null ? "" : `: ${this.#run.reason}`;
      if (late.signal.aborted) return { state: "skipped", reason: `could not start in time${cause}` };
      if (error instanceof MeshError) return { state: "failed", reason: `could not start: ${error.message}` };
      throw error;
    } finally {
      timer?.cancel();
    }
  }

  /** Waits for everything that the run needs. */
  async #prepare(signal: AbortSignal): Promise<Ending | Supplies> {
    const { job, slot, wakeup } = this;
    const onBlocked = (reason: string): void => this.#explain(reason);
    // An earlier process may have reserved them, and they would count as taken.
    await pinsFor(this.#components, job)?.release(this.#run.id);
    const objection =
      (await abortable(this.#objectionTo(this.#run), signal)) ??
      (await this.#rootRefusal()) ??
      (await this.#components.overlap.admit(this, onBlocked, signal));
    if (objection !== undefined) return objection;
    if (this.#lock === undefined) {
      if (this.#run.attempt === 1)
        await awaitTurn(this.#components, { job, slot, wakeup, onBlocked }, signal);
      await this.#components.capacity.admit(this.#run.id, job.spec, onBlocked, signal);
    }
    demandNotSuspended(this.#components, job);
    const gathered = await gatherSupplies(this.#components, { job, runId: this.#run.id, onBlocked }, signal);
    const supplies = combineSupplies([gathered, await this.#openDirectory()]);
    const isNoted = (await this.#lock?.write(this.#progressAt("started"), signal, onBlocked)) ?? true;
    // A renewal is overdue, so the run would be killed at once.
    while (this.#lock?.isHeld === false && !this.#lock.isLost) await wakeup.sleep(RETRY_MS, signal);
    return isNoted && this.#lock?.isLost !== true ? supplies : LOCK_LOST;
  }

  /** Only the node's owner can allow root, so a run waits for that only if it is a service's, or was told to wait. */
  async #rootRefusal(): Promise<Ending | undefined> {
    const { asRoot, service, startWithinMs } = this.job.spec;
    if (!asRoot || service || startWithinMs !== undefined) return undefined;
    const { allowsRoot } = await this.#components.runner.capabilities();
    return allowsRoot ? undefined : { state: "failed", reason: `the node ${ROOT_NOT_ALLOWED}` };
  }

  #openDirectory(): Promise<Supplies> {
    const stopRun = (reason: string): void => this.stop({ state: "failed", reason });
    return openDirectory(this.#components, this.job, {
      id: this.#run.id,
      hasStarted: this.hasStarted,
      stopRun,
    });
  }

  /** @param isInherited whether an earlier process started the run */
  async #watch(isInherited: boolean, signal: AbortSignal): Promise<Ending> {
    const { capacity, runner } = this.#components;
    const { id } = this.#run;
    if (this.#lock === undefined) capacity.reserve(id, this.job.spec);
    if (isInherited) await pinsFor(this.#components, this.job)?.resume(id);
    if (isInherited) await this.#openDirectory();
    const wasStarting = this.#run.state === "waiting";
    if (wasStarting) this.#save({ ...this.#run, state: "running" });
    // The lease may have been renewed while the run was starting.
    if (this.#lock?.isHeld) await runner.extend(id, this.#lock.deadlineMs);
    const exit = this.#awaitExit(id, signal);
    try {
      await abortable(exit, this.#stopping.signal);
    } catch (error) {
      if (this.#stop === undefined || signal.aborted) throw error;
      await runner.stop(id);
    }
    const ending = endingOf(await exit, this.#stop);
    // The start that the earlier process asked for may still be under way, and only its deadline is sure to end it.
    if (isInherited && wasStarting && ending.state === "lost") this.#lock?.abandon();
    return withLostRole(this.#components, this.job, ending);
  }

  /**
   * Pins go to their safe state as soon as the run has exited, because storing its files can be slow, or fail on a full
   * disk.
   */
  async #awaitExit(id: string, signal: AbortSignal): Promise<RunExit> {
    const { runner } = this.#components;
    const pins = pinsFor(this.#components, this.job);
    if (pins !== undefined) {
      await runner.waitUntilDead(id, signal);
      await pins.release(id);
    }
    return runner.wait(id, signal);
  }

  /** Records the end of the current run. @returns whether another attempt follows */
  async #finish(ending: Ending, signal: AbortSignal): Promise<boolean> {
    const { journal, now, runner } = this.#components;
    const { id, startedAt } = this.#run;
    let ended = endRun(this.#run, ending, now());
    // The next holder of the lock decides about a lost run, unless the note may be too old to show that it began.
    const isHandedOver =
      this.#lock !== undefined && ending.state === "lost" && ![RESTORED, VOTERS_RESET].includes(ending);
    const retry = this.#stop === undefined && !isHandedOver ? retryOf(this.job.spec, ended) : undefined;
    let next = retry && asRestart(this.job.spec, journal.newRun(this.job, retry), ended);
    let progress: Progress | undefined;
    if (next !== undefined) progress = this.#progressAt("pending", next);
    else if (!isHandedOver && !this.job.spec.service) progress = this.#progressAt("done", ended, ending);
    // A result is shown only once later holders are sure to see it, so a run that is shown as finished never runs again.
    if (this.#lock !== undefined && progress !== undefined && !(await this.#lock.commit(progress, signal))) {
      const reason = "ended while its node was cut off, after another node had taken over";
      ended = endRun(this.#run, { ...ending, state: "lost", reason }, now());
      [next, progress] = [undefined, undefined];
    }
    // Otherwise the next node would take the run for lost. This need not wait for the note, which gets it with the lock's release.
    if (this.job.spec.service && next === undefined && ended.state !== "lost")
      progress = this.#progressAt("stopped", ended, ending);
    const outputBytes = startedAt === null ? 0 : (await runner.storedBytes(id)) + RUN_OVERHEAD_BYTES;
    journal.record(this.job, {
      runs: next ? [ended, next] : [ended],
      progress,
      outputBytes,
      isDurable: true,
    });
    this.#run = next ?? ended;
    return next !== undefined;
  }

  #progressAt(phase: LatestAttempt["phase"], run: RunRecord = this.#run, ending?: Ending): Progress {
    const { attempt, failures, node, slot } = run;
    const outcome = ending && { state: ending.state, exitCode: ending.exitCode ?? null };
    const { cursorMs } = this.#components.store.progress(this.job.id);
    const latest = { slot, attempt, failures, node, phase, ...(outcome && { outcome }) };
    return { revision: this.job.revision, cursorMs, latest };
  }

  /** Records why the run is waiting. */
  #explain(text: string): void {
    const reason = shortened(text);
    if (!isSameReason(reason, this.#run.reason)) this.#save({ ...this.#run, reason });
  }

  #save(run: RunRecord, update: { readonly progress?: Progress; readonly isDurable?: boolean } = {}): void {
    this.#components.journal.record(this.job, { ...update, runs: [run] });
    this.#run = run;
  }
}
