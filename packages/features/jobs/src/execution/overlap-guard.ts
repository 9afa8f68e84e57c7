import { abortable } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Schedule } from "../contract/spec.ts";
import type { JobStore } from "../history/job-store.ts";
import type { Wakeup } from "../job-loops.ts";
import type { InputOf, OutputOf } from "../messages.ts";
import { type AcceptedJob, lockNameOf, runsAnywhere, scheduleNameOf } from "../model/definition.ts";
import { type Claim, isEarlier, overlapVerdict, REPLACED } from "../model/overlap.ts";
import { dueMsOf, type Ending, type RunRecord } from "../model/runs.ts";
import type { LocksPort, SchedulerContext } from "../ports.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";

/** A run that ends on this node wakes those that wait for it. One on another node is polled. */
const POLL_MS = 2_000;

export interface OverlapGuardComponents extends Pick<SchedulerContext, "nodes"> {
  readonly locks: Pick<LocksPort, "inspect">;
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
  readonly store: Pick<JobStore, "job" | "jobsWithDuty" | "openRuns">;
}

/** The parts of a task that the guard needs. */
export interface Contender {
  readonly job: AcceptedJob;
  readonly wakeup: Wakeup;
  stop(ending: Ending): void;
}

interface Entry {
  readonly schedule: string;
  claim: Claim;
  /** The claims that have arrived since it last began to ask the nodes, by job. */
  readonly heard: Map<string, Claim>;
}

/**
 * Applies a schedule's overlap policy between its triggered copies, and between those and its own runs, which are separate jobs
 * with separate locks. Runs compete on one node, or in the whole mesh if the schedule runs anywhere.
 *
 * As in Ricart and Agrawala's algorithm, a node that asks for the others' claims also tells them its own. So of two runs that ask
 * at the same time, the later one always learns of the earlier.
 */
export class OverlapGuard {
  readonly #components: OverlapGuardComponents;
  readonly #entries = new Map<Contender, Entry>();

  constructor(components: OverlapGuardComponents) {
    this.#components = components;
  }

  /** Registers a task until `leave`. Does nothing unless its job is a schedule or a copy of one. */
  enter(task: Contender, run: RunRecord): void {
    const schedule = scheduleNameOf(task.job);
    if (schedule === undefined) return;
    // A run that an earlier process has started keeps its turn, as does a retry.
    const isGranted = run.startedAt !== null || (run.failures > 0 && !runsAnywhere(task.job));
    this.#entries.set(task, { schedule, claim: claimOf(run, isGranted), heard: new Map() });
  }

  leave(task: Contender): void {
    const schedule = this.#entries.get(task)?.schedule;
    this.#entries.delete(task);
    for (const [other] of this.#entriesOf(schedule)) other.wakeup.wake();
  }

  /** Whether a run on this node competes with the job. The job can then only follow it, and needs no resources of its own. */
  hasRival(job: AcceptedJob): boolean {
    return this.#entriesOf(scheduleNameOf(job)).some(([task]) => task.job.id !== job.id);
  }

  /**
   * Waits until the policy lets a task start.
   *
   * @returns how its run ends if it must not start
   * @throws the signal's reason
   */
  async admit(
    task: Contender,
    onBlocked: (reason: string) => void,
    signal: AbortSignal,
  ): Promise<Ending | undefined> {
    const entry = this.#entries.get(task);
    while (entry?.claim.isGranted === false) {
      const overlap = this.#policyOf(entry.schedule);
      entry.heard.clear();
      const answered = overlap === "allow" ? [] : await this.#ask(task.job, entry, signal);
      const rivals = [...answered, ...entry.heard.values()].filter(({ job }) => job !== task.job.id);
      const verdict = overlapVerdict(overlap, entry.claim, rivals);
      if (verdict === "start") entry.claim = { ...entry.claim, isGranted: true };
      else if (verdict !== "wait") return verdict;
      else {
        onBlocked("waiting for the previous run to finish");
        await task.wakeup.sleep(POLL_MS, signal);
      }
    }
    return undefined;
  }

  /** Answers `jobs.claim`, and stops the runs that the claim replaces. */
  answer({ claim, schedule }: InputOf<"jobs.claim">, from: NodeId): OutputOf<"jobs.claim"> {
    const { nodes, store } = this.#components;
    const entries = this.#entriesOf(schedule).filter(([{ job }]) => from === nodes.self || runsAnywhere(job));
    for (const [task, entry] of entries.filter(([{ job }]) => job.id !== claim.job)) {
      if (this.#policyOf(schedule) === "replace" && isEarlier(entry.claim, claim)) task.stop(REPLACED);
      else if (!entry.claim.isGranted) entry.heard.set(claim.job, claim);
    }
    const reported = store
      .jobsWithDuty("custody")
      .filter((job) => runsAnywhere(job) && scheduleNameOf(job) === schedule)
      .flatMap(({ id }) => store.openRuns(id))
      .filter(({ node, startedAt }) => node !== nodes.self && startedAt !== null)
      .map((run) => ({ ...claimOf(run, true), node: run.node }));
    return { claims: entries.map(([, entry]) => entry.claim), reported };
  }

  /** A run on a node that does not answer counts for as long as that node holds its lock. */
  async #ask(job: AcceptedJob, { claim, schedule }: Entry, signal: AbortSignal): Promise<Claim[]> {
    const { locks, nodes, peers } = this.#components;
    const asked = runsAnywhere(job) ? nodes.all() : [nodes.self];
    const answers = await Promise.all(
      asked.map((node) => peers.tryAsk(node, "jobs.claim", { schedule, claim }, signal)),
    );
    const silent = asked.filter((_, index) => answers[index] === undefined);
    const claims = answers.flatMap((answer) => answer?.claims ?? []);
    for (const rival of answers.flatMap((answer) => answer?.reported ?? [])) {
      if (!silent.includes(rival.node) || rival.job === job.id) continue;
      const name = lockNameOf({ id: rival.job, copyOf: rival.job === schedule ? undefined : schedule });
      // If the voters cannot tell, the run may be alive.
      const isHeld = locks.inspect(name).then(
        ({ holder }) => holder === rival.node,
        () => true,
      );
      if (await abortable(isHeld, signal)) claims.push(rival);
    }
    return claims;
  }

  /** A copy may reach a node before its schedule does, and then follows the default. */
  #policyOf(schedule: string): Schedule["overlap"] {
    return this.#components.store.job(schedule)?.spec.schedule?.overlap ?? "skip";
  }

  #entriesOf(schedule: string | undefined): [Contender, Entry][] {
    return [...this.#entries].filter(([, entry]) => entry.schedule === schedule);
  }
}

function claimOf(run: RunRecord, isGranted: boolean): Claim {
  return { job: run.job, dueMs: dueMsOf(run), isGranted };
}
