import type { SignedRecord, UserSignatures } from "@pi-controller/feature";
import type { Conflict, ConflictSide } from "@pi-controller/feature/conflicts";
import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError, type SignatureProblem } from "@pi-controller/schema";
import { rightsOf } from "./admission.ts";
import type { Submissions } from "./api/submissions.ts";
import { deleteJob, READ_JOB_CONTENTS, RUN_JOBS } from "./contract/jobs.ts";
import { REVOKED } from "./contract/views.ts";
import type { JobStore } from "./history/job-store.ts";
import { haveSameOutcome, type LostJobs } from "./lost-jobs.ts";
import { type AcceptedJob, digestOf, signedDigestOf, supersedes } from "./model/definition.ts";
import type { SchedulerContext } from "./ports.ts";
import { hasLostRole, suspensionOf, theftOf } from "./revocation.ts";
import type { StandingJobs } from "./standing-jobs.ts";

export interface SignedJobsComponents extends Pick<SchedulerContext, "calls" | "evidence"> {
  readonly signatures: Pick<UserSignatures, "problemOf" | "wasAccepted">;
  readonly lostJobs: Pick<LostJobs, "open" | "settle">;
  readonly standing: Pick<StandingJobs, "ids" | "pending" | "restore">;
  readonly store: Pick<JobStore, "job">;
  readonly submissions: Pick<Submissions, "requireRoomFor" | "revise">;
}

/** Schedules and services, with their pauses and deletions, as entries of the mesh's list of signed records. */
export class SignedJobs {
  readonly #components: SignedJobsComponents;

  constructor(components: SignedJobsComponents) {
    this.#components = components;
  }

  /** For each job, the stored revision, and a newer one in the mesh document that this node has not accepted. */
  async list(): Promise<SignedRecord[]> {
    const { standing, store } = this.#components;
    const records: SignedRecord[] = [];
    for (const id of standing.ids()) {
      const stored = store.job(id);
      const pending = standing.pending(id);
      if (stored !== undefined) records.push(await this.#ofStored(stored));
      if (pending !== undefined) records.push(await this.#ofPending(pending, stored));
    }
    // A withdrawal of access has to keep these too, or a node that has never seen one could not list it.
    for (const job of this.#components.lostJobs.open()) {
      const key = `${job.id}/lost/${job.revision}`;
      records.push({
        ...(await this.#examine(job)),
        key,
        isInEffect: false,
        isObsolete: true,
        keep: async () => {},
      });
    }
    return records;
  }

  /** The lost revisions that a user has signed. */
  async conflicts(): Promise<Conflict[]> {
    const { lostJobs, signatures, store } = this.#components;
    const conflicts: Conflict[] = [];
    for (const lost of lostJobs.open()) {
      const current = store.job(lost.id);
      if (current === undefined || !supersedes(current, lost) || haveSameOutcome(current, lost)) continue;
      const { digest, problem } = await this.#examine(lost);
      if (problem === undefined || (await signatures.wasAccepted(digest)))
        conflicts.push(this.#conflictOf(lost, current));
    }
    return conflicts;
  }

  #conflictOf(lost: AcceptedJob, current: AcceptedJob): Conflict {
    const { calls, lostJobs, submissions } = this.#components;
    const discard = async ({ requester }: CallContext): Promise<void> => {
      demand(requester, RUN_JOBS);
      await lostJobs.settle(lost);
    };
    return {
      kind: "job",
      key: `${digestOf(lost.signed.text)} ${current.revision}`,
      lost: sideOf(lost),
      current: sideOf(current),
      page: current.state === "deleted" ? "jobs" : `jobs/${current.id}`,
      right: READ_JOB_CONTENTS,
      async restore(call) {
        if (lost.state === "deleted") await calls.call(deleteJob, { id: lost.id }, call);
        else {
          submissions.requireRoomFor(lost.spec);
          await submissions.revise(lost, lost.state, call);
        }
        await discard(call);
      },
      discard,
    };
  }

  async #ofStored(job: AcceptedJob): Promise<SignedRecord> {
    const { calls } = this.#components;
    return {
      ...(await this.#examine(job)),
      key: job.id,
      isInEffect:
        job.state !== "active" ||
        (suspensionOf(this.#components, job) === undefined && !hasLostRole(this.#components, job)),
      wasVerified: true,
      keep: (call) => this.#keepStored(job, call),
      remove: job.state === "deleted" ? undefined : (call) => calls.call(deleteJob, { id: job.id }, call),
    };
  }

  async #ofPending(job: AcceptedJob, stored: AcceptedJob | undefined): Promise<SignedRecord> {
    return {
      ...(await this.#examine(job)),
      key: `${job.id}/pending`,
      isInEffect: false,
      isObsolete: job.state === "deleted" && (stored === undefined || stored.state === "deleted"),
      // An outline can name the digest of any text that this node has accepted.
      ...(signedDigestOf(job.signed) !== digestOf(job.signed.text) && { wasVerified: false }),
      keep: (call) => this.#keepPending(job, call),
      remove: (call) => this.#discard(job, call),
    };
  }

  async #examine(
    job: AcceptedJob,
  ): Promise<Pick<SignedRecord, "description" | "digest" | "problem" | "rights" | "signature">> {
    const signed = {
      signature: job.signed.signature,
      digest: signedDigestOf(job.signed),
      rights: rightsOf(job),
    };
    const problem = await this.#components.signatures.problemOf(signed);
    return { ...signed, description: describe(job), problem: problem ?? this.#ownProblem(job) };
  }

  /** An API token's signature outlives the node that it was used on, a password reset, and a time in which its user was disabled. A job or its role does not. */
  #ownProblem(job: AcceptedJob): SignatureProblem | undefined {
    const theft = job.state === "active" ? theftOf(this.#components, job) : undefined;
    if (theft !== undefined) return theft === REVOKED ? "node-removed" : "user-removed";
    // A paused job counts, because rules can run it.
    return job.state !== "deleted" && hasLostRole(this.#components, job) ? "credential-unknown" : undefined;
  }

  async #keepStored(job: AcceptedJob, call: CallContext): Promise<void> {
    const { standing, store, submissions } = this.#components;
    if (store.job(job.id)?.signed.text !== job.signed.text) return;
    // The new revision would undo a deletion, pause or change that this node has missed.
    if (job.state !== "deleted" && standing.pending(job.id) !== undefined) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The job ${job.id} has a newer revision that this node has not accepted. Renew or remove that one first`,
      );
    }
    await submissions.revise(job, job.state, call);
  }

  /** A description does not show what a job would run, so only a deletion may be signed unverified. */
  async #keepPending(job: AcceptedJob, call: CallContext): Promise<void> {
    if (!this.#isPending(job)) return;
    if (job.state !== "deleted") {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `This node has never verified this revision of ${job.id}. Renew it on a node that has it, or submit the job again`,
      );
    }
    await this.#components.submissions.revise(job, "deleted", call);
  }

  /** Goes back to the stored revision. Without one, the job is deleted, or other nodes would put its record back. */
  async #discard(job: AcceptedJob, call: CallContext): Promise<void> {
    const { standing, store, submissions } = this.#components;
    demand(call.requester, RUN_JOBS);
    if (!this.#isPending(job)) return;
    const stored = store.job(job.id);
    await (stored === undefined ? submissions.revise(job, "deleted", call) : standing.restore(stored));
  }

  #isPending({ id, signed }: AcceptedJob): boolean {
    return this.#components.standing.pending(id)?.signed.text === signed.text;
  }
}

/** The user's signature will vouch for all of a restored job, so they see all of it. */
function sideOf(job: AcceptedJob): ConflictSide {
  const { secrets, spec, state } = job;
  const content = { ...spec, paused: state === "paused", secrets: secrets?.digest.slice(0, 8) };
  return { description: describe(job), content: state === "deleted" ? null : content };
}

/** Leaves out the command, which needs another right to read and may contain a secret. */
function describe({ id, spec: { role, schedule }, state }: AcceptedJob): string {
  if (state === "deleted") return `Deletion of the job ${id}`;
  const kind = schedule === undefined ? `Service ${id}` : `Scheduled job ${id} (${schedule.cron})`;
  // Whoever renews the job lends it their rights.
  const job = role === undefined ? kind : `${kind} with the role ${role}`;
  return state === "active" ? job : `${job}, ${state}`;
}
