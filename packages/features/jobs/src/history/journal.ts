import { isDeepStrictEqual } from "node:util";
import { RateLimiter, type Timer } from "@pi-controller/runtime";
import type { EventsOf, NodeId } from "@pi-controller/schema";
import { isSensorJob, SENSOR_VARIABLE } from "../contract/sensor-jobs.ts";
import { hasRunEnded, isSuspension, type RunState } from "../contract/views.ts";
import type { manifest } from "../manifest.ts";
import type { Members } from "../members.ts";
import type { InputOf } from "../messages.ts";
import { type AcceptedJob, isStanding, isTargetedSchedule, runsAnywhere } from "../model/definition.ts";
import { credibleProgress, isEarlierSlot, isFromTheFuture } from "../model/due-work.ts";
import { type Attempt, type LatestAttempt, mergeProgress, type Progress } from "../model/progress.ts";
import { type Ending, endRun, isAsRecent, newRun, type RunRecord, runIdOf } from "../model/runs.ts";
import { finalRuns, witnessesOf } from "../model/witnesses.ts";
import type { SchedulerContext } from "../ports.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";
import type { JobStore, JobUpdate } from "./job-store.ts";
import { PROMPT_START_MS } from "./make-durable.ts";
import type { Retention } from "./retention.ts";

type Events = EventsOf<typeof manifest>;

export const NODE_LOST: Ending = { state: "lost", reason: "its node stopped responding" };
/** Well below what peers accept from one node, so that jobs cannot crowd out other events. The history has every run. */
const EVENT_RATE = { perSecond: 4, burst: 60, maxSenders: 2 };
/** Limit per job and remote node. Retention removes only runs that have ended. */
const MAX_OPEN_COPIES = 16;
/** How many other nodes remember that a target has started a scheduled run. */
const SCHEDULE_WITNESSES = 2;
/** A run that ends within this time is reported only once. Well below the delay after which another custodian steps in. */
const SHORT_RUN_MS = 500;
const ROUTINE_EVENTS: readonly (keyof Events)[] = [
  "jobs.job.submitted",
  "jobs.run.started",
  "jobs.run.succeeded",
];

export interface JournalComponents
  extends Pick<SchedulerContext, "clock" | "events" | "nodes" | "now" | "trust"> {
  readonly store: JobStore;
  readonly members: Members;
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
  readonly retention: Pick<Retention, "pruneSoon">;
}

/** Records what happens to runs, and tells the event log and the nodes that wait for it. */
export class Journal {
  /** This node's runs that have ended since the peer started. */
  readonly endedRuns = new Map<RunState, number>();
  readonly #components: JournalComponents;
  readonly #eventRate = new RateLimiter(EVENT_RATE);
  /** The delayed reports of starts, by job. */
  readonly #startReports = new Map<string, Timer>();

  constructor(components: JournalComponents) {
    this.#components = components;
  }

  stop(): void {
    for (const timer of this.#startReports.values()) timer.cancel();
  }

  /** Creates a record for an attempt on a node, without storing it. */
  newRun(job: AcceptedJob, attempt: Attempt, node?: NodeId): RunRecord {
    const { members, nodes, now } = this.#components;
    return newRun(job, attempt, members.named(node ?? nodes.self), now());
  }

  /** Stores this node's own runs, and merges the progress into the stored one. */
  record(job: AcceptedJob, update: JobUpdate): void {
    const { retention, store } = this.#components;
    const { outputBytes, runs = [] } = update;
    const progress = mergeProgress(store.progress(job.id), update.progress ?? store.progress(job.id));
    store.update(job.id, { ...update, progress });
    retention.pruneSoon(outputBytes);
    for (const run of runs) {
      if (hasRunEnded(run)) this.endedRuns.set(run.state, (this.endedRuns.get(run.state) ?? 0) + 1);
      this.#announce(job, run);
    }
    // A run that is about to start is reported once it has.
    if (runs.length === 0 || runs.some(({ reason, state }) => state !== "waiting" || reason !== null)) {
      this.#reportToAll(job, { job: job.id, progress, runs: [...runs] });
    }
    this.shareResult(job, runs, job.targets);
  }

  /** Sends the final one of this node's runs, if any, to those of the given nodes that are its witnesses. */
  shareResult(job: AcceptedJob, ownRuns: readonly RunRecord[], among: readonly NodeId[]): void {
    const { nodes, store } = this.#components;
    const runs = finalRuns(job, ownRuns);
    if (runs.length === 0) return;
    for (const node of witnessesOf(job, nodes.self).filter((each) => among.includes(each)))
      this.#report(node, { job: job.id, progress: store.progress(job.id), runs });
  }

  /** Stores what another node says about its own runs. */
  absorb(job: AcceptedJob, from: NodeId, report: { progress: Progress; runs: readonly RunRecord[] }): void {
    const { nodes, retention, store } = this.#components;
    if (from === nodes.self) return;
    const news = report.runs.filter((run) => run.node === from && run.job === job.id && this.#isNews(run));
    const open = new Set(store.openRuns(job.id, from).map(({ id }) => id));
    const added = news.filter((run) => run.endedAt === null && !open.has(run.id));
    const excess = new Set(added.slice(Math.max(MAX_OPEN_COPIES - open.size, 0)));
    const runs = news.filter((run) => !excess.has(run));
    if (runs.length > 0) {
      store.update(job.id, { runs });
      retention.pruneSoon();
    }
    if (runsAnywhere(job)) this.learn(job, report.progress);
  }

  /** Merges another node's view of an "anywhere" job's progress, and closes the runs that it supersedes. */
  learn(job: AcceptedJob, heard: Progress): void {
    const { nodes, now, store } = this.#components;
    const known = this.progressOf(job);
    const progress = mergeProgress(known, credibleProgress(job, known, heard, now()));
    if (!isDeepStrictEqual(progress, known)) store.update(job.id, { progress });
    const { latest } = progress;
    if (latest === undefined) return;
    for (const run of store.openRuns(job.id).filter(({ node }) => node !== nodes.self)) {
      const isBehind = run.slot < latest.slot || (run.slot === latest.slot && run.attempt <= latest.attempt);
      // An edit has ended it, and this node has missed how. Its own node knows, or else the one that has taken over.
      if (job.spec.service && run.slot < latest.slot) store.forgetRun(run.id);
      else if (run.node !== latest.node && isBehind) this.presume(job, run, NODE_LOST);
    }
    // Its node may have gone down between writing the note and reporting.
    if (latest.outcome === undefined || latest.node === nodes.self) return;
    const run = this.#runOf(job, latest);
    // The note outlasts a deletion of the job, and must not bring its last run back.
    if (isEarlierSlot(job, run.slot) && store.run(run.id) === undefined) return;
    const reason = latest.outcome.state === "lost" ? NODE_LOST.reason : null;
    const ending = { ...latest.outcome, reason };
    if (run.state !== ending.state && isAsRecent(endRun(run, ending, now()), run))
      this.presume(job, run, ending);
  }

  /** Records that an attempt's node has lost the job's lock without finishing it. */
  abandon(job: AcceptedJob, attempt: LatestAttempt, { isAnnounced = true } = {}): void {
    if (attempt.node === this.#components.nodes.self) return;
    const run = this.#runOf(job, attempt);
    if (hasRunEnded(run)) return;
    if (isAnnounced) this.giveUp(job, run, NODE_LOST);
    else this.presume(job, run, NODE_LOST);
  }

  /** Like `presume`, for the one node that announces the result. */
  giveUp(job: AcceptedJob, run: RunRecord, ending: Ending): void {
    this.#announce(job, this.presume(job, run, ending));
  }

  /** Ends the copy of another node's run. That node's own record wins, should it turn up. */
  presume(job: AcceptedJob, run: RunRecord, ending: Ending): RunRecord {
    const { now, retention, store } = this.#components;
    const ended = endRun(run, ending, now());
    store.update(job.id, { runs: [ended] });
    retention.pruneSoon();
    return ended;
  }

  /** The stored progress. If a clock that was far ahead has been corrected, a schedule continues from the present. */
  progressOf(job: AcceptedJob): Progress {
    const { now, store, trust } = this.#components;
    const progress = store.progress(job.id);
    if (!isFromTheFuture(job, progress, now()) || !trust.clock.isKnown()) return progress;
    const corrected = { revision: progress.revision, cursorMs: now() };
    store.update(job.id, { progress: corrected });
    this.emit(job, "jobs.job.clock-corrected", { job: job.id, name: job.spec.name });
    return corrected;
  }

  emit<Type extends keyof Events>(job: AcceptedJob, type: Type, data: Events[Type], node?: NodeId): void {
    const { clock, events, nodes } = this.#components;
    if (this.#eventRate.take(ROUTINE_EVENTS.includes(type) ? "routine" : "other", clock.monotonic()) > 0)
      return;
    events.emit(type, { node: node ?? nodes.self, data, correlationId: job.correlationId });
  }

  #reportToAll(job: AcceptedJob, report: InputOf<"jobs.report">): void {
    this.#startReports.get(job.id)?.cancel();
    this.#startReports.delete(job.id);
    const listeners = new Set([...this.#listenersOf(job), ...this.#witnessesOf(job, report.runs)]);
    const send = (): void => {
      this.#startReports.delete(job.id);
      for (const node of listeners) this.#report(node, report);
    };
    if (!report.runs.some((run) => isPromptStart(job, run))) return send();
    this.#startReports.set(job.id, this.#components.clock.setTimer(send, SHORT_RUN_MS));
  }

  /** Waits for the disk, because a report can end the custody of a job. A custodian that gets none asks for the status. */
  #report(node: NodeId, report: InputOf<"jobs.report">): void {
    const { peers, store } = this.#components;
    void store.synced(report.job).then(
      () => peers.tryAsk(node, "jobs.report", report),
      () => undefined,
    );
  }

  /** Emits the event for a run's state. */
  #announce(job: AcceptedJob, { attempt, id, node, reason, state }: RunRecord): void {
    if (state === "waiting") return;
    const data = { job: job.id, name: job.spec.name, run: id, attempt };
    if (state === "running") this.emit(job, "jobs.run.started", data, node);
    else if (state === "succeeded" || state === "cancelled") this.emit(job, `jobs.run.${state}`, data, node);
    else if (state === "failed" && isStanding(job) && reason && isSuspension(reason))
      this.emit(job, "jobs.run.failed", { ...data, reason, suspended: true }, node);
    else {
      const device = state !== "skipped" &&
        isSensorJob(job.spec) && { device: job.spec.env[SENSOR_VARIABLE] };
      this.emit(job, `jobs.run.${state}`, { ...data, ...device, reason: (reason ?? "").slice(0, 300) }, node);
    }
  }

  #runOf(job: AcceptedJob, attempt: LatestAttempt): RunRecord {
    const { node } = attempt;
    return this.#components.store.run(runIdOf(job.id, attempt, node)) ?? this.newRun(job, attempt, node);
  }

  #isNews(run: RunRecord): boolean {
    const known = this.#components.store.run(run.id);
    return known === undefined || (isAsRecent(run, known) && !isDeepStrictEqual(run, known));
  }

  /** The nodes that learn of a scheduled run, so that an old copy of this node's card does not repeat it. */
  #witnessesOf(job: AcceptedJob, runs: readonly RunRecord[]): NodeId[] {
    const { members } = this.#components;
    if (!isTargetedSchedule(job) || runs.every(({ startedAt }) => startedAt === null)) return [];
    const present = members.witnessOrderFor(job.id).filter((node) => members.isPresent(node));
    return present.slice(0, SCHEDULE_WITNESSES);
  }

  /** The custodians, and the next node that waits for this one to finish. */
  #listenersOf(job: AcceptedJob): Set<NodeId> {
    const { members, nodes } = this.#components;
    const { maxParallel } = job.spec;
    const listeners = new Set(members.custodiansOf(job));
    if (maxParallel === undefined) return listeners;
    const targets = members.targetsOfJob(job);
    const place = targets.indexOf(nodes.self);
    const next = targets.find(
      (node, index) => index > place && (index - place) % maxParallel === 0 && members.isPresent(node),
    );
    return next === undefined ? listeners : listeners.add(next);
  }
}

/**
 * Whether a start is known without a report, from the answer to the delivery. A schedule's runs
 * never count, because witnesses and the overlap policy depend on their reports.
 */
function isPromptStart(job: AcceptedJob, { attempt, createdAt, startedAt, state }: RunRecord): boolean {
  if (isStanding(job) || job.copyOf !== undefined || state !== "running" || attempt > 1) return false;
  // A note can be lost, and then only the report keeps the job from starting again.
  if (runsAnywhere(job)) return false;
  return Date.parse(startedAt ?? "") - Date.parse(createdAt) < PROMPT_START_MS;
}
