import { errorMessage } from "@pi-controller/runtime";
import type { Admission } from "../admission.ts";
import type { JobSignal } from "../contract/jobs.ts";
import { LACKS_FILES } from "../directories/homes.ts";
import type { Retention } from "../history/retention.ts";
import { JobLoops, type Loop } from "../job-loops.ts";
import type { OfferAnswer, Status } from "../messages.ts";
import {
  type AcceptedJob,
  hasDirectory,
  hasExpired,
  isStanding,
  parseJob,
  runsAnywhere,
  type SignedJob,
} from "../model/definition.ts";
import { isEarlierSlot, timeUntilDue } from "../model/due-work.ts";
import { mismatches } from "../model/placement.ts";
import { type LatestAttempt, type Progress, parseNote, unfinishedAttempt } from "../model/progress.ts";
import { runIdOf, shortened } from "../model/runs.ts";
import type { Lease, LocksPort, SchedulerContext } from "../ports.ts";
import type { StandingJobs } from "../standing/standing-jobs.ts";
import { acquireJobLock, JobLock, type JobLockComponents } from "./job-lock.ts";
import { JobWorker, type JobWorkerComponents } from "./job-worker.ts";

export interface ExecutorComponents
  extends JobWorkerComponents,
    JobLockComponents,
    Pick<SchedulerContext, "random"> {
  readonly admission: Admission;
  readonly locks: LocksPort;
  readonly retention: Pick<Retention, "pruneNow">;
  readonly standing: Pick<StandingJobs, "receive">;
  /** Called when an "anywhere" job has left this node. */
  readonly onRoom: () => void;
}

const refused = (reason: string): OfferAnswer => ({ result: "refused", reason: shortened(reason) });

/** Runs jobs on this node: those that name it, and "anywhere" jobs whose lock it gets. */
export class Executor {
  readonly #components: ExecutorComponents;
  readonly #loops: JobLoops;
  readonly #workers = new Map<string, JobWorker>();
  readonly #locks = new Map<string, JobLock>();
  readonly #claims = new Map<string, Promise<OfferAnswer>>();
  #isStopped = false;

  constructor(components: ExecutorComponents) {
    this.#components = components;
    this.#loops = new JobLoops(components, (loop) => this.#work(loop));
  }

  /** Picks up where the previous process left off. */
  start(): void {
    const { capacity, nodes, startupCheck, store } = this.#components;
    const jobs = store.jobsWithDuty("execution");
    for (const job of jobs) {
      startupCheck.noteInherited(job.id);
      const lease = store.lease(job.id);
      if (lease !== undefined) this.#hold(job, lease, true);
      // Runs that are alive come before any that wait.
      const alive = store.openRuns(job.id, nodes.self).filter(({ startedAt }) => startedAt !== null);
      if (lease === undefined) for (const { id } of alive) capacity.reserve(id, job.spec);
    }
    for (const { id } of jobs) this.#loops.ensure(id);
  }

  /** Runs keep going, and their leases stay valid for a while. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loops.stop();
    for (const lock of this.#locks.values()) lock.stop();
  }

  /** Starts work on a stored job. */
  attend(id: string): void {
    this.#loops.ensure(id);
  }

  /** Tells a job's worker, if there is one, that something has changed. */
  wake(id: string): void {
    this.#loops.wake(id);
  }

  wakeAll(): void {
    this.#loops.wakeAll();
  }

  status(id: string): Status {
    const { nodes, store } = this.#components;
    const job = store.job(id);
    const isExecuting =
      job !== undefined && runsAnywhere(job) ? this.#locks.get(id)?.isLost === false : this.#loops.has(id);
    const runs = store.latestRuns(id).filter(({ node }) => node === nodes.self);
    return { revision: job?.revision ?? 0, progress: store.progress(id), isExecuting, runs };
  }

  /** Signals or stops this node's runs of a job, including triggered ones. @returns their number */
  async signal(id: string, signal: JobSignal | "stop"): Promise<number> {
    const { nodes, runner, store } = this.#components;
    const ids = [id, ...[...this.#workers.keys()].filter((each) => store.job(each)?.copyOf === id)];
    if (signal === "stop") {
      const ending = { state: "cancelled", reason: "stopped by a user" } as const;
      return ids.reduce((sum, each) => sum + (this.#workers.get(each)?.stopRuns(ending) ?? 0), 0);
    }
    const running = ids
      .flatMap((each) => store.openRuns(each, nodes.self))
      .filter(({ state }) => state === "running");
    await Promise.all(running.map((run) => runner.signal(run.id, signal)));
    return running.length;
  }

  /** Takes an "anywhere" job if it fits here and its lock is free. Repeating an offer is harmless. */
  async offer(signed: SignedJob): Promise<OfferAnswer> {
    const { admission, standing } = this.#components;
    const offered = parseJob(signed);
    const job = await (isStanding(offered) ? standing.receive(offered) : admission.verify(signed));
    const claim = this.#claims.get(job.id) ?? this.#claim(job).finally(() => this.#claims.delete(job.id));
    this.#claims.set(job.id, claim);
    return claim;
  }

  /**
   * Takes a one-off job that names this node, if it can start now. Repeating the request is harmless.
   *
   * @returns undefined only if the job has not been stored, so that it is safe to send it elsewhere
   */
  async startIfRoom(signed: SignedJob): Promise<AcceptedJob | undefined> {
    const { admission, capacity, logger, nodes, store } = this.#components;
    try {
      const job = await admission.verify(signed);
      const survey = await capacity.survey(job.spec);
      if (store.job(job.id) !== undefined) return job;
      if (job.state !== "active" || !job.targets.includes(nodes.self)) return undefined;
      if (this.#isStopped || capacity.obstacles(job.spec, survey).length > 0) return undefined;
      admission.accept(job);
      capacity.reserve(this.#firstRunId(job.id), job.spec);
      return job;
    } catch (error) {
      const { id } = parseJob(signed);
      if (store.job(id) !== undefined) throw error;
      logger.info({ error, job: id }, "Could not take a job");
      return undefined;
    }
  }

  #firstRunId(job: string): string {
    return runIdOf(job, { slot: 0, attempt: 1 }, this.#components.nodes.self);
  }

  async #claim(offered: AcceptedJob): Promise<OfferAnswer> {
    const { admission, capacity, homes, journal, members, now, overlap, store } = this.#components;
    const { id } = offered;
    const survey = await capacity.survey(offered.spec);
    const job = store.job(id) === undefined ? offered : admission.accept(offered);
    const isDue = job.state === "active" && timeUntilDue(job, store.progress(id), now()) === 0;
    if (this.#locks.get(id)?.isLost === false) return { result: "accepted", status: this.status(id) };
    if (!runsAnywhere(job) || job.state !== "active")
      return refused('does not have it as an active "anywhere" job');
    if (!isDue && journal.progressOf(job).latest?.phase === "done")
      return { result: "accepted", status: this.status(id) };
    if (hasExpired(job, now())) return refused("the job has expired");
    if (homes.isElsewhere(job)) return refused(LACKS_FILES);
    const awaited = hasDirectory(job) ? homes.awaitedFiles(job.spec.name) : undefined;
    if (awaited !== undefined) return refused(awaited);
    if (this.#loops.has(id)) return refused("is still stopping an earlier run");
    const reasons = overlap.hasRival(job)
      ? mismatches(job.spec, members.ownFacts())
      : capacity.obstacles(job.spec, survey);
    if (reasons.length > 0) return refused(reasons.join(", "));
    capacity.reserve(id, job.spec);
    this.#components.runner.warmUp();
    try {
      return await this.#acquire(admission.accept(job));
    } finally {
      if (!this.#locks.has(id)) capacity.release(id);
    }
  }

  async #acquire(job: AcceptedJob): Promise<OfferAnswer> {
    const { journal, locks, members, nodes, peers, store } = this.#components;
    // The lock's note would suffice among honest nodes, but any member can take the lock and erase it to replay a finished
    // job.
    const custodians = members.custodiansOf(job).filter((node) => node !== nodes.self);
    const asked = Promise.all(custodians.map((node) => peers.tryAsk(node, "jobs.status", { job: job.id })));
    let lease: Lease | undefined;
    try {
      lease = await acquireJobLock(this.#components, job);
    } catch (error) {
      return refused(`could not acquire the job's lock: ${errorMessage(error)}`);
    }
    if (lease === undefined) return { result: "taken" };
    const statuses = (await asked).filter((status) => status !== undefined);
    const note = parseNote(lease.note);
    const isOutdated = [note, ...statuses, store.job(job.id) ?? job].some(
      ({ revision }) => revision > job.revision,
    );
    if (isOutdated || this.#isStopped || this.#loops.has(job.id)) {
      await locks.release(lease);
      return refused(isOutdated ? "has a newer revision of the job" : "is busy");
    }
    for (const progress of [note, ...statuses.map((status) => status.progress)]) journal.learn(job, progress);
    const abandoned = unfinishedAttempt(store.progress(job.id));
    if (abandoned !== undefined && !isBeingStopped(job, abandoned, statuses)) journal.abandon(job, abandoned);
    store.setLease(job.id, lease);
    this.#hold(job, lease, false);
    this.#loops.ensure(job.id);
    return { result: "accepted", status: this.status(job.id) };
  }

  #hold(job: AcceptedJob, lease: Lease, isRestored: boolean): void {
    const { capacity, journal, logger } = this.#components;
    const onChange = (): void => {
      this.#loops.wake(job.id);
      this.#extendRuns(job.id, lock).catch((error: unknown) =>
        logger.warn({ error, job: job.id }, "Could not extend the deadline of a run"),
      );
    };
    const onNote = (progress: Progress): void => journal.learn(job, progress);
    const lock: JobLock = new JobLock(this.#components, { job, lease, isRestored, onChange, onNote });
    capacity.reserve(job.id, job.spec);
    this.#locks.set(job.id, lock);
    lock.start();
  }

  async #extendRuns(id: string, lock: JobLock): Promise<void> {
    const { nodes, runner, store } = this.#components;
    if (lock.isLost) return;
    for (const run of store.openRuns(id, nodes.self)) await runner.extend(run.id, lock.deadlineMs);
  }

  async #work(loop: Loop): Promise<void> {
    const { capacity, retention, store } = this.#components;
    const { id, signal } = loop;
    const lock = this.#locks.get(id);
    const worker = new JobWorker(this.#components, loop, lock);
    this.#workers.set(id, worker);
    try {
      await worker.run();
    } finally {
      this.#workers.delete(id);
    }
    // The job may have been cancelled before its run began.
    capacity.release(this.#firstRunId(id));
    if (lock !== undefined) {
      capacity.release(id);
      this.#components.onRoom();
      await lock.write(store.progress(id), signal);
      store.setLease(id, undefined);
      this.#locks.delete(id);
      void lock.release();
    }
    const job = store.job(id);
    // A job that has changed from running anywhere to running here starts over without its lock.
    if (job?.state === "active" && isStanding(job) && !runsAnywhere(job)) return this.#loops.ensure(id);
    store.setDuty(id, "execution", false);
    if (job?.state === "deleted") retention.pruneNow();
  }
}

/** Before an edit, the job may have named its nodes. No lock then makes the next node wait until their runs have stopped. */
function isBeingStopped(job: AcceptedJob, attempt: LatestAttempt, statuses: readonly Status[]): boolean {
  const id = runIdOf(job.id, attempt, attempt.node);
  return isEarlierSlot(job, attempt.slot) && statuses.some(({ runs }) => runs.some((run) => run.id === id));
}
