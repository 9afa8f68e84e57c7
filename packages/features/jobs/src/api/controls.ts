import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Admission } from "../admission.ts";
import type { JobSignal } from "../contract/jobs.ts";
import { hasJobEnded, hasRunEnded, type Job, type Unreachable } from "../contract/views.ts";
import type { JobStore } from "../history/job-store.ts";
import { signalAtNode } from "../messages.ts";
import { type AcceptedJob, isStanding, summaryOf } from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import { demandTriggerable, needsTakeover, untrustedAuthorOf } from "../revocation.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";
import type { StandingJobs } from "../standing/standing-jobs.ts";
import { type GatherComponents, gather, type KnownJob, viewOf } from "./accounts.ts";
import type { LocalHistory } from "./local-history.ts";
import type { Queries } from "./queries.ts";
import type { Submissions } from "./submissions.ts";

export interface ControlComponents extends GatherComponents, Pick<SchedulerContext, "evidence"> {
  readonly admission: Pick<Admission, "authenticate">;
  readonly history: Pick<LocalHistory, "latestRuns">;
  readonly peers: Pick<SchedulerRpc, "ask">;
  readonly queries: Pick<Queries, "find">;
  readonly standing: Pick<StandingJobs, "isContested" | "isSignatureValid" | "mayBeDeleted" | "refresh">;
  readonly store: JobStore;
  readonly submissions: Submissions;
}

interface Reached {
  readonly unreachable: Unreachable;
}

/** User actions on existing jobs. Every method throws MeshError NOT_FOUND for an unknown job. */
export class JobControls {
  readonly #components: ControlComponents;

  constructor(components: ControlComponents) {
    this.#components = components;
  }

  /** The job as this node knows it, without asking others. */
  localView(job: AcceptedJob): Job {
    const { history, store } = this.#components;
    return viewOf(this.#components, {
      summary: summaryOf(job),
      waitingReason: store.waitingReason(job.id),
      runs: history.latestRuns(job),
    });
  }

  async cancel(id: string, call: CallContext): Promise<Reached> {
    const job = await this.#find(id, call);
    if (job.summary.kind !== "once") return this.#signal(job, "stop", call);
    // A lost run may still be alive.
    const isOver =
      hasJobEnded(viewOf(this.#components, job)) && !job.runs.some(({ state }) => state === "lost");
    return isOver || job.summary.state !== "active"
      ? { unreachable: [] }
      : this.#end(id, job, "cancelled", call);
  }

  async delete(id: string, call: CallContext): Promise<Reached> {
    const job = await this.#find(id, call);
    if (job.summary.kind === "once") return this.#end(id, job, "deleted", call);
    await this.#components.submissions.revise(this.#standing(id), "deleted", call);
    return { unreachable: job.unreachable };
  }

  async signal(id: string, signal: JobSignal, call: CallContext): Promise<Reached & { signalled: number }> {
    return this.#signal(await this.#find(id, call), signal, call);
  }

  pause(id: string, call: CallContext): Promise<Job> {
    // The pause is signed by the caller, which must not hide whose commands these are.
    return this.#setState(id, "paused", call, (job) =>
      untrustedAuthorOf(this.#components, job, call.requester),
    );
  }

  /** @throws MeshError FAILED_PRECONDITION if the job would gain rights from the caller, who has not asked for that */
  resume({ id, takeOver }: { id: string; takeOver?: boolean | undefined }, call: CallContext): Promise<Job> {
    return this.#setState(id, "active", call, (job) => {
      const author = untrustedAuthorOf(this.#components, job, call.requester);
      if (author === undefined || takeOver === true) return undefined;
      throw needsTakeover(id, author);
    });
  }

  /** A job that is already in that state is signed again if it is up for review. */
  async #setState(
    id: string,
    state: "active" | "paused",
    call: CallContext,
    authorToNote: (job: AcceptedJob) => string | undefined,
  ): Promise<Job> {
    const { standing, submissions } = this.#components;
    await standing.refresh(id);
    const job = this.#standing(id);
    call.tell?.({ target: id });
    if (job.state === state && (await standing.isSignatureValid(job))) return this.localView(job);
    // A pause would replace the deletion, and nothing would then keep the job from being resumed.
    if (state === "paused" && standing.mayBeDeleted(id)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The job ${id} has a deletion that this node cannot verify. Review its signatures first, or delete it to stop it`,
      );
    }
    if (state === "active" && standing.isContested(id)) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The job ${id} has a newer change that this node cannot verify. Review its signatures first, or submit it again`,
      );
    }
    return this.localView(
      await submissions.revise({ ...job, untrustedAuthor: authorToNote(job) }, state, call),
    );
  }

  async trigger(id: string, call: CallContext): Promise<Job> {
    const job = this.#standing(id);
    if (job.spec.schedule === undefined)
      throw new MeshError("FAILED_PRECONDITION", `${id} is a service, not a schedule`);
    demandTriggerable(this.#components, job);
    return this.localView(await this.#components.submissions.trigger(job, call));
  }

  async #find(id: string, call: CallContext): Promise<KnownJob & Reached> {
    const job = await this.#components.queries.find(id, call);
    call.tell?.({ target: job.summary.id });
    return job;
  }

  /** Only this node's verified copy is ever signed again in a way that lets it run. */
  #standing(id: string): AcceptedJob {
    const job = this.#components.store.job(id);
    if (job === undefined || job.state === "deleted")
      throw new MeshError("NOT_FOUND", `Schedule or service ${id} not found`);
    if (!isStanding(job))
      throw new MeshError("FAILED_PRECONDITION", "This is a one-off job, not a schedule or service");
    if (job.template !== undefined)
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${id} belongs to the node template ${job.template}. Edit that`,
      );
    return job;
  }

  /** The verified text of the one-off job that a user has named. What other nodes say about it may be forged. */
  async #oneOff(idOrName: string, { signed, summary }: KnownJob): Promise<AcceptedJob> {
    const { admission, store } = this.#components;
    const own = store.job(summary.id);
    const job = await (signed &&
      admission.authenticate(signed).catch((error: unknown) => {
        if (own === undefined) throw error;
        return own;
      }));
    if (job?.id !== summary.id || isStanding(job) || ![job.id, job.spec.name].includes(idOrName))
      throw new MeshError("UNAVAILABLE", "Could not fetch the job from any node that has it");
    return job;
  }

  async #end(
    idOrName: string,
    found: KnownJob,
    state: "cancelled" | "deleted",
    call: CallContext,
  ): Promise<Reached> {
    const { nodes, peers, submissions } = this.#components;
    const job = await this.#oneOff(idOrName, found);
    const ended = await submissions.revise(job, state, call);
    const involved = new Set([...job.targets, ...job.custodians, ...found.runs.map(({ node }) => node)]);
    const others = nodes.all().filter((node) => involved.has(node));
    const { unreachable } = await gather(
      this.#components,
      others,
      (node) => peers.ask(node, "jobs.deliver", ended.signed),
      call,
    );
    return { unreachable };
  }

  async #signal(
    job: KnownJob & Reached,
    signal: JobSignal | "stop",
    call: CallContext,
  ): Promise<Reached & { signalled: number }> {
    const { calls } = this.#components;
    const busy = new Set(job.runs.filter((run) => !hasRunEnded(run)).map(({ node }) => node));
    const ask = (node: NodeId, context: CallContext) =>
      calls.call(signalAtNode, { node, job: job.summary.id, signal }, context);
    const { answers, unreachable } = await gather(this.#components, [...busy], ask, call);
    const silent = job.unreachable.filter(({ id }) => !busy.has(id) && job.summary.kind !== "once");
    return {
      unreachable: [...unreachable, ...silent],
      signalled: answers.reduce((sum, { value }) => sum + value.runs, 0),
    };
  }
}
