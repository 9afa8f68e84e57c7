// The custodian's part in a one-off job with named targets, and in any one-off job that has been cancelled.
import { isGone } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { hasRunEnded, LOST_AFTER_MS } from "../contract/views.ts";
import type { JobStore } from "../history/job-store.ts";
import { type Journal, NODE_LOST } from "../history/journal.ts";
import type { Loop } from "../job-loops.ts";
import { type AcceptedJob, hasExpired } from "../model/definition.ts";
import type { RunRecord } from "../model/runs.ts";
import type { SchedulerContext } from "../ports.ts";
import { failureOf, type SchedulerRpc } from "../scheduler-rpc.ts";

const RETRY_MS = 1_000;
/** Nodes report on their own; polling only covers lost messages and detects unresponsive nodes. */
const POLL_MS = 5_000;
/** How long a cancellation waits for a node that is away. */
const CANCEL_FOR_MS = 86_400_000;
const FIRST_ATTEMPT = { slot: 0, attempt: 1, failures: 0 };

export interface JobDeliveryComponents
  extends Pick<SchedulerContext, "clock" | "membership" | "nodes" | "now"> {
  readonly journal: Journal;
  readonly peers: Pick<SchedulerRpc, "ask">;
  readonly store: JobStore;
}

/** Delivers the current revision of a job to its nodes, and tracks their runs until each has ended or is lost. */
export class JobDelivery {
  readonly #components: JobDeliveryComponents;
  readonly #loop: Loop;
  readonly #startedMs: number;
  readonly #contacts = new Map<NodeId, { readonly revision: number; readonly heardMs: number }>();

  constructor(components: JobDeliveryComponents, loop: Loop) {
    this.#components = components;
    this.#loop = loop;
    this.#startedMs = components.clock.monotonic();
  }

  /** @param options.isDelivered the targets have just confirmed the job's first revision */
  async run({ isDelivered }: { readonly isDelivered: boolean }): Promise<void> {
    const { store } = this.#components;
    const { id, signal, wakeup } = this.#loop;
    if (isDelivered) {
      for (const node of store.job(id)?.targets ?? [])
        this.#contacts.set(node, { revision: 1, heardMs: this.#startedMs });
      await wakeup.sleep(POLL_MS, signal);
    }
    for (let job = store.job(id); job !== undefined; job = store.job(id)) {
      const current = job;
      const open = this.#openNodes(current);
      if (open.length === 0) return;
      await Promise.all(open.map((node) => this.#check(current, node)));
      const isUndelivered = job.state === "active" && open.some((node) => !this.#contacts.has(node));
      await wakeup.sleep(isUndelivered ? RETRY_MS : POLL_MS, signal);
    }
  }

  /** The other nodes that have not finished, or have not heard of the cancellation. */
  #openNodes(job: AcceptedJob): NodeId[] {
    const { clock, nodes, store } = this.#components;
    const holder = store.progress(job.id).latest?.node;
    const isCancelling = job.state !== "active" && clock.monotonic() - this.#startedMs < CANCEL_FOR_MS;
    const involved = new Set([...job.targets, ...job.custodians, ...(holder === undefined ? [] : [holder])]);
    return [...involved].filter((node) => {
      if (node === nodes.self) return false;
      if (isCancelling && this.#contacts.get(node)?.revision !== job.revision && nodes.all().includes(node))
        return true;
      const run = this.#latestRun(job, node);
      return run === undefined ? job.state === "active" && job.targets.includes(node) : !hasRunEnded(run);
    });
  }

  async #check(job: AcceptedJob, node: NodeId): Promise<void> {
    const { clock, journal, nodes, peers, store } = this.#components;
    const { signal } = this.#loop;
    const hasJob = this.#contacts.get(node)?.revision === job.revision;
    const status = await (hasJob
      ? peers.ask(node, "jobs.status", { job: job.id }, signal)
      : peers.ask(node, "jobs.deliver", job.signed, signal)
    ).catch((error: unknown) => {
      signal.throwIfAborted();
      this.#noteFailure(job, node, error);
    });
    if (status === undefined) return;
    this.#contacts.set(node, { revision: job.revision, heardMs: clock.monotonic() });
    journal.absorb(job, node, status);
    // A short run here may have ended before that node had the job.
    if (!hasJob) journal.shareResult(job, store.runs(job.id, 1, nodes.self), [node]);
    const run = this.#latestRun(job, node) ?? this.#placeholder(job, node);
    if (status.isExecuting || run === undefined || hasRunEnded(run)) return;
    if (job.state === "active")
      journal.giveUp(job, run, { state: "lost", reason: "its node has no record of it" });
    else journal.presume(job, run, { state: "cancelled", reason: `the job was ${job.state}` });
  }

  #noteFailure(job: AcceptedJob, node: NodeId, error: unknown): void {
    const { clock, journal, store } = this.#components;
    const run = this.#latestRun(job, node) ?? this.#placeholder(job, node);
    if (run === undefined || hasRunEnded(run)) return;
    const contact = this.#contacts.get(node);
    const reason = failureOf(error);
    const code = error instanceof MeshError ? error.code : undefined;
    if (contact !== undefined || run.startedAt !== null) {
      if (clock.monotonic() - (contact?.heardMs ?? this.#startedMs) >= LOST_AFTER_MS)
        journal.giveUp(job, run, NODE_LOST);
    } else if (code === "UNIMPLEMENTED" || code === "INVALID_ARGUMENT" || code === "PERMISSION_DENIED") {
      journal.giveUp(job, run, { state: "failed", reason });
    } else if (!this.#isWorthRetrying(job, node)) {
      // Not "cancelled": the node may have received the job although its answer never came.
      journal.giveUp(job, run, { state: "lost", reason });
    } else if (run.reason !== reason) {
      store.update(job.id, { runs: [{ ...run, reason }] });
    }
  }

  /** A node that is known to be down is waited for only on request, or one Pi that is off would hold up every `run --all`. */
  #isWorthRetrying(job: AcceptedJob, node: NodeId): boolean {
    const { membership, now } = this.#components;
    if (job.state !== "active" || hasExpired(job, now())) return false;
    return job.spec.startWithinMs !== undefined || !isGone(membership, node);
  }

  #latestRun(job: AcceptedJob, node: NodeId): RunRecord | undefined {
    return this.#components.store.runs(job.id, 1, node)[0];
  }

  /** A placeholder run for a target that has not reported one. */
  #placeholder(job: AcceptedJob, node: NodeId): RunRecord | undefined {
    const isExpected = job.targets.includes(node) && job.state !== "deleted";
    return isExpected ? this.#components.journal.newRun(job, FIRST_ATTEMPT, node) : undefined;
  }
}
