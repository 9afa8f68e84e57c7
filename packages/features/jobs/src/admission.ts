import { demand } from "@pi-controller/procedures";
import { type Access, MeshError } from "@pi-controller/schema";
import { type ConfirmationComponents, confirmRevision } from "./confirmation.ts";
import { RUN_JOBS } from "./contract/jobs.ts";
import { checkDelegated, type DelegationComponents } from "./delegation.ts";
import type { Duty, JobStore } from "./history/job-store.ts";
import type { LostJobs } from "./lost-jobs.ts";
import {
  type AcceptedJob,
  digestOf,
  hasExpired,
  isStanding,
  parseJob,
  runsAnywhere,
  type SignedJob,
  supersedes,
} from "./model/definition.ts";
import { usesHardware } from "./model/placement.ts";
import { timestampOf } from "./model/runs.ts";
import { demandNotStolen, hasLostRole, suspensionOf } from "./revocation.ts";
import type { ReplacedJobs } from "./roles/replaced-jobs.ts";

/** Checked on admission, because the scope of the API token that signed a job is not known for as long as the job runs. */
export const RESERVE_PINS: Access = { verb: "create", resource: "gpio", namespace: "default" };

/** The rights that the signer of this revision needs. */
export function rightsOf({ spec, state }: AcceptedJob): Access[] {
  return state === "active" && usesHardware(spec) ? [RUN_JOBS, RESERVE_PINS] : [RUN_JOBS];
}

export interface AdmissionComponents extends ConfirmationComponents, DelegationComponents {
  readonly historyLostAtMs?: number | undefined;
  readonly lostJobs: Pick<LostJobs, "onReplaced">;
  readonly replaced: Pick<ReplacedJobs, "add">;
  readonly store: JobStore;
  /** Called after a new job or revision has been stored. */
  readonly onAccepted: (job: AcceptedJob, duties: readonly Duty[]) => void;
}

/** The only path by which a job enters this node's store. It trusts only the user's signature. */
export class Admission {
  readonly #components: AdmissionComponents;

  constructor(components: AdmissionComponents) {
    this.#components = components;
  }

  /**
   * @returns the job, or the stored one if that is as new
   * @throws MeshError INVALID_ARGUMENT; UNAUTHENTICATED or PERMISSION_DENIED for the signature; FAILED_PRECONDITION if it has
   *   expired or has been here before; as `confirmRevision`
   */
  async verify(signed: SignedJob): Promise<AcceptedJob> {
    const { historyLostAtMs = -1, now, store } = this.#components;
    const job = parseJob(signed);
    const known = store.job(job.id);
    if (known !== undefined && !supersedes(job, known)) return known;
    const startsOnce = !isStanding(job) && job.state === "active";
    if (store.isSpent(job.id) || (startsOnce && (known !== undefined || hasExpired(job, now())))) {
      throw new MeshError("FAILED_PRECONDITION", "The job has expired");
    }
    if (startsOnce && job.submittedAtMs <= historyLostAtMs) {
      const time = timestampOf(historyLostAtMs);
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The node lost its job history at ${time}, and does not accept jobs submitted before then`,
      );
    }
    // A schedule outlives its user's login. A one-off job does not need to, so an old login cannot backdate one.
    await this.#checkSignature(job, !startsOnce);
    if (job.state !== "active") return job;
    demandNotStolen(this.#components, job);
    if (isStanding(job) && known?.state !== "active") await confirmRevision(this.#components, job);
    return job;
  }

  /** Whether a node that has not seen this standing job yet would still accept its signature, and run it with its role. */
  async isSignatureValid(job: AcceptedJob): Promise<boolean> {
    try {
      await this.#checkSignature(job, true);
      return suspensionOf(this.#components, job) === undefined && !hasLostRole(this.#components, job);
    } catch (error) {
      if (error instanceof MeshError) return false;
      throw error;
    }
  }

  /**
   * Checks that a user once signed a job, which may have expired since. That is enough to end the job, but not to run it.
   *
   * @throws MeshError INVALID_ARGUMENT; UNAUTHENTICATED or PERMISSION_DENIED for the signature
   */
  async authenticate(signed: SignedJob): Promise<AcceptedJob> {
    const job = parseJob(signed);
    const known = this.#components.store.job(job.id);
    if (known?.signed.text === signed.text) return known;
    await this.#checkSignature(job, true);
    return job;
  }

  /**
   * Stores a verified job, unless the stored one is as new.
   *
   * @param extraDuties besides those that the job gives this node
   * @returns the job as it is stored
   */
  accept(job: AcceptedJob, extraDuties: readonly Duty[] = []): AcceptedJob {
    const { lostJobs, onAccepted, replaced, store } = this.#components;
    const known = store.job(job.id);
    if (known !== undefined && !supersedes(job, known)) return known;
    const duties = [...this.#dutiesFor(job), ...extraDuties];
    store.saveJob(job, duties);
    if (known !== undefined) replaced.add(known);
    if (known !== undefined && isStanding(job)) lostJobs.onReplaced(known, job);
    onAccepted(job, duties);
    return job;
  }

  async #checkSignature(job: AcceptedJob, isLasting: boolean): Promise<void> {
    const grant = checkDelegated(this.#components, job);
    const { digest, signature } = grant ?? { ...job.signed, digest: digestOf(job.signed.text) };
    const signer = await this.#components.evidence.verifyIntent(signature, digest, {
      isLasting: isLasting || grant !== undefined,
    });
    for (const right of rightsOf(job)) demand(signer, right);
    if (job.state === "active" && signer.userName !== job.submittedBy) {
      throw new MeshError("PERMISSION_DENIED", "The job's submitter is not the user who signed it");
    }
  }

  #dutiesFor(job: AcceptedJob): Duty[] {
    const { self } = this.#components.nodes;
    if (isStanding(job)) return job.state !== "active" ? [] : [runsAnywhere(job) ? "custody" : "execution"];
    return [
      ...(job.targets.includes(self) ? (["execution"] as const) : []),
      ...(job.custodians.includes(self) ? (["custody"] as const) : []),
    ];
  }
}
