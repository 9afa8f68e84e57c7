import { isGone } from "@pi-controller/procedures";
import { abortable, sleep } from "@pi-controller/runtime";
import { type NodeId } from "@pi-controller/schema";
import type { JobStore } from "../history/job-store.ts";
import type { Members } from "../members.ts";
import type { Status } from "../messages.ts";
import { type AcceptedJob, isStanding, isTargetedSchedule, runsAnywhere } from "../model/definition.ts";
import type { Findings } from "../model/findings.ts";
import { runIdOf } from "../model/runs.ts";
import type { OldCopyWatch } from "../old-copy.ts";
import type { SchedulerContext } from "../ports.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";
import { commandOf } from "../sensors/sensor-job.ts";
import type { StandingJobs } from "../standing/standing-jobs.ts";

/** A job that arrives this soon after its submission has missed nothing. */
const FRESH_MS = 5_000;
/** More than the number of nodes that are told of a run, because different nodes may have been up then. */
const MAX_ASKED = 5;
/** How long to keep asking a node that is present. After a power cut it may be starting too. */
const PATIENCE_MS = 3_000;
const RETRY_MS = 500;

export interface StartupCheckComponents
  extends Pick<SchedulerContext, "caughtUp" | "clock" | "membership" | "nodes" | "now"> {
  readonly catchUpOnTemplate?: ((device: string) => Promise<void>) | undefined;
  readonly members: Members;
  readonly oldCopy: Pick<OldCopyWatch, "forgottenUntilMs">;
  readonly peers: Pick<SchedulerRpc, "ask">;
  readonly standing: Pick<StandingJobs, "refresh">;
  readonly store: Pick<JobStore, "job" | "run">;
}

/** Finds out what has happened to a job while this node was off, before the node starts a run of it. */
export class StartupCheck {
  readonly #components: StartupCheckComponents;
  readonly #inherited = new Set<string>();

  constructor(components: StartupCheckComponents) {
    this.#components = components;
  }

  /** Marks a job that an earlier process was working on. */
  noteInherited(id: string): void {
    this.#inherited.add(id);
  }

  isNeeded(job: AcceptedJob): boolean {
    if (this.#inherited.has(job.id)) return true;
    // The custodians were already asked when its lock was acquired.
    if (runsAnywhere(job) && !isStanding(job)) return false;
    const { now, oldCopy } = this.#components;
    return Math.abs(now() - job.submittedAtMs) >= FRESH_MS || job.submittedAtMs <= oldCopy.forgottenUntilMs();
  }

  /** Waits for the mesh, adopts the job's record, and asks the nodes that know of its runs. @throws the signal's reason */
  async run(stored: AcceptedJob, signal: AbortSignal): Promise<Findings> {
    const { catchUpOnTemplate, caughtUp, nodes, standing, store } = this.#components;
    const { id } = stored;
    await abortable(caughtUp, signal);
    if (isStanding(stored)) await standing.refresh(id);
    const device = stored.template && commandOf(stored.spec)?.sensor;
    if (device && catchUpOnTemplate) await abortable(catchUpOnTemplate(device), signal);
    const job = store.job(id) ?? stored;
    const answers = await Promise.all(this.#nodesToAsk(job).map((node) => this.#ask(node, id, signal)));
    const statuses = answers.filter((status) => status !== undefined);
    // The only revisions of a one-off job are its cancellation and deletion. Those of a standing job need their signature.
    const claimed = isStanding(job) ? [] : statuses.map(({ revision }) => revision);
    this.#inherited.delete(id);
    return {
      revision: Math.max(job.revision, ...claimed),
      forgotten: statuses
        .flatMap(({ witnessed }) => witnessed ?? [])
        .filter((key) => (store.run(runIdOf(id, key, nodes.self))?.startedAt ?? null) === null),
    };
  }

  #nodesToAsk(job: AcceptedJob): NodeId[] {
    const { members, membership, nodes } = this.#components;
    const informed = isTargetedSchedule(job)
      ? members.witnessOrderFor(job.id)
      : new Set([...job.custodians, ...job.targets]);
    return [...informed]
      .filter((node) => node !== nodes.self && !isGone(membership, node))
      .slice(0, MAX_ASKED);
  }

  /** @returns undefined if the node does not answer */
  async #ask(node: NodeId, job: string, signal: AbortSignal): Promise<Status | undefined> {
    const { clock, members, peers } = this.#components;
    const untilMs = clock.monotonic() + PATIENCE_MS;
    for (;;) {
      try {
        return await peers.ask(node, "jobs.status", { job }, signal);
      } catch {
        signal.throwIfAborted();
        if (!members.isPresent(node) || clock.monotonic() >= untilMs) return undefined;
      }
      await sleep(clock, RETRY_MS, signal);
    }
  }
}
