import { hash } from "node:crypto";
import type { JobRun } from "@pi-controller/procedures";
import { RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { hasRunEnded } from "../contract/views.ts";
import { checkDelegated, type DelegationComponents } from "../delegation.ts";
import type { Members } from "../members.ts";
import {
  type AcceptedJob,
  isStanding,
  lockNameOf,
  parseJob,
  runsAnywhere,
  type SignedJob,
} from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import { demandNotStolen } from "../revocation.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";
import { signedDigestOf } from "../standing/conversion.ts";
import type { StandingJobs } from "../standing/standing-jobs.ts";
import { runEvidence, runOfEvidence, runOfToken, runToken } from "./credentials.ts";
import type { ReplacedJobs } from "./replaced-jobs.ts";

/** Other nodes cannot see a one-off job end, so they reject its calls from this long after its latest possible end. */
const ONE_OFF_GRACE_MS = 86_400_000;
const MAX_CALLERS = 1_024;

export interface JobRolesComponents extends DelegationComponents, Pick<SchedulerContext, "now"> {
  readonly members: Pick<Members, "targetsOf" | "targetsOfJob">;
  readonly peers: Pick<SchedulerRpc, "ask">;
  readonly replaced: Pick<ReplacedJobs, "of">;
  readonly standing: Pick<StandingJobs, "receive">;
  readonly lockHolder: (name: string) => Promise<NodeId | undefined>;
}

/**
 * Finds the signed job behind a call that a run makes. Rights never rest on a node's claim: the caller of these methods verifies
 * the signatures in the result. Every method throws MeshError UNAUTHENTICATED.
 */
export class JobRoles {
  readonly #components: JobRolesComponents;
  /** The revision of each calling run's token. Other nodes must see that one, since a newer one may have more rights. */
  readonly #callers = new RecentMap<string, number>(MAX_CALLERS);

  constructor(components: JobRolesComponents) {
    this.#components = components;
  }

  /** For a call by one of this node's runs. */
  ofToken(token: string): JobRun {
    const id = runOfToken(token) ?? "";
    const { signer } = this.#components;
    const job = this.#revisionsOf(id).find(({ revision }) => isSame(token, runToken(signer, id, revision)));
    if (job === undefined) throw refused("its run has ended, is on another node, or its job has changed");
    this.#callers.set(id, job.revision);
    return this.#describe(id, job, () =>
      this.#revisionsOf(id).some(({ revision }) => revision === job.revision),
    );
  }

  /** Answers the node to which this one has forwarded a run's call. The evidence keeps others from reading the job. */
  signedJobFor(evidence: string, asker: NodeId): SignedJob {
    const id = runOfEvidence(evidence) ?? "";
    const job = this.#revisionsOf(id).find(({ revision }) => revision === this.#callers.get(id));
    if (job === undefined || !isSame(evidence, runEvidence(this.#components.signer, id, asker)))
      throw refused("its run has ended");
    return job.signed;
  }

  /**
   * For a call that another node has forwarded. That node may be stolen, so it has to be one on which the job may be running now.
   *
   * @throws MeshError UNAVAILABLE if that node or the lock's voters do not answer
   */
  async ofEvidence(evidence: string, from: NodeId): Promise<JobRun> {
    const { lockHolder, members, now, peers } = this.#components;
    const claimed = parseJob(await peers.ask(from, "jobs.signed-job", { evidence }));
    const job = isStanding(claimed) ? await this.#ownCopyOf(claimed) : claimed;
    const isPlaced = runsAnywhere(job)
      ? (await lockHolder(lockNameOf(job))) === from
      : members.targetsOfJob(job).includes(from);
    if (!isPlaced) throw refused("its job does not run on the node that sent it");
    const isCurrent = (): boolean => !this.#isReplaced(job) && now() <= latestEndOf(job);
    if (!isCurrent()) throw refused("its job has ended or changed");
    return this.#describe(runOfEvidence(evidence) ?? "", job, isCurrent);
  }

  /** The signature of a schedule or service does not cover the text that another node sends. */
  async #ownCopyOf(claimed: AcceptedJob): Promise<AcceptedJob> {
    // A revision that cannot be had is refused below.
    await this.#components.standing.receive(claimed).catch(() => undefined);
    const job = this.#inEffect(claimed.id).find(
      ({ signed }) => signed.signature === claimed.signed.signature,
    );
    if (job === undefined) throw refused("its job has ended or changed");
    return job;
  }

  /** The revisions for which a run on this node may hold a token; none once it has ended. */
  #revisionsOf(id: string): AcceptedJob[] {
    const { nodes, store } = this.#components;
    const run = store.run(id);
    const isGoing = run?.node === nodes.self && run.startedAt !== null && !hasRunEnded(run);
    return isGoing ? this.#inEffect(run.job) : [];
  }

  /** The stored revision of a job, and then those that it has just replaced. */
  #inEffect(id: string): AcceptedJob[] {
    const { replaced, store } = this.#components;
    const stored = store.job(id);
    return stored === undefined ? [] : [stored, ...replaced.of(id)];
  }

  #isReplaced(job: AcceptedJob): boolean {
    const { replaced, store } = this.#components;
    if (replaced.of(job.id).some(({ signed }) => signed.text === job.signed.text)) return false;
    const known = store.job(job.id);
    const isOutdated =
      known !== undefined && known.revision >= job.revision && known.signed.text !== job.signed.text;
    return store.isSpent(job.id) || isOutdated;
  }

  #describe(id: string, job: AcceptedJob, isCurrent: () => boolean): JobRun {
    const { name: jobName, role } = job.spec;
    if (role === undefined || job.state !== "active") throw refused("its job is not active, or has no role");
    // Triggering somebody else's schedule must not lend it more rights than they have.
    const jobs = job.copyOf === undefined ? [job] : [job, this.#scheduleOf(job.copyOf, role)];
    return { id, jobName, role, isCurrent, intents: jobs.map((each) => this.#intentOf(each)) };
  }

  #scheduleOf(name: string, role: string): AcceptedJob {
    const schedule = this.#inEffect(name).find(
      ({ spec, state }) => spec.role === role && state !== "deleted",
    );
    if (schedule !== undefined) return schedule;
    throw refused(`the schedule ${name} was deleted, or has another role now`);
  }

  #intentOf(job: AcceptedJob): JobRun["intents"][number] {
    demandNotStolen(this.#components, job);
    return (
      checkDelegated(this.#components, job) ?? {
        signature: job.signed.signature,
        digest: signedDigestOf(job),
      }
    );
  }
}

function latestEndOf({ expiresAtMs, spec: { retries, timeLimitMs = 0 } }: AcceptedJob): number {
  return (expiresAtMs ?? Number.POSITIVE_INFINITY) + (retries + 1) * timeLimitMs + ONE_OFF_GRACE_MS;
}

/** Compares hashes, so that the time taken reveals nothing about the expected text. */
function isSame(given: string, expected: string): boolean {
  return hash("sha256", given) === hash("sha256", expected);
}

function refused(reason: string): MeshError {
  return new MeshError("UNAUTHENTICATED", `The job's token is not valid: ${reason}`);
}
