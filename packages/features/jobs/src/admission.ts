import { demand } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { RUN_JOBS } from "./contract/jobs.ts";
import { checkDelegated, type DelegationComponents } from "./delegation.ts";
import type { Duty, JobStore } from "./history/job-store.ts";
import {
  type AcceptedJob,
  digestOf,
  hasExpired,
  isStanding,
  parseJob,
  runsAnywhere,
  type SignedJob,
} from "./model/definition.ts";
import { rightsToRun } from "./model/rights.ts";
import { timestampOf } from "./model/runs.ts";
import type { SchedulerContext } from "./ports.ts";
import { demandNotStolen } from "./revocation.ts";
import type { ReplacedJobs } from "./roles/replaced-jobs.ts";

export interface AdmissionComponents extends DelegationComponents, Pick<SchedulerContext, "now"> {
  readonly historyLostAtMs?: number | undefined;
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
   * Checks a one-off job. The resource store checks schedules and services.
   *
   * @returns the job, or the stored one if that is as new
   * @throws MeshError INVALID_ARGUMENT; UNAUTHENTICATED or PERMISSION_DENIED for the signature; FAILED_PRECONDITION if it has
   *   expired or has been here before
   */
  async verify(signed: SignedJob): Promise<AcceptedJob> {
    const { historyLostAtMs = -1, now, store } = this.#components;
    const job = parseJob(signed);
    if (isStanding(job)) throw new MeshError("PERMISSION_DENIED", "A schedule or service is not delivered");
    const known = store.job(job.id);
    if (known !== undefined && known.revision >= job.revision) return known;
    const startsOnce = job.state === "active";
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
    // An active job does not outlive its user's login, so an old login cannot backdate one.
    await this.#checkSignature(job, !startsOnce);
    if (startsOnce) demandNotStolen(this.#components, job);
    return job;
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
    const known = this.#components.store.job(job.id);
    if (known !== undefined && known.revision >= job.revision) return known;
    this.replace(job, extraDuties);
    return job;
  }

  /** Like `accept`, whichever revision is stored. Concurrent edits of a schedule or service can have the same. */
  replace(job: AcceptedJob, extraDuties: readonly Duty[] = []): void {
    const { onAccepted, replaced, store } = this.#components;
    const known = store.job(job.id);
    const duties = [...this.#dutiesFor(job), ...extraDuties];
    store.saveJob(job, duties);
    if (known !== undefined) replaced.add(known);
    onAccepted(job, duties);
  }

  async #checkSignature(job: AcceptedJob, isLasting: boolean): Promise<void> {
    const grant = checkDelegated(this.#components, job);
    const { digest, signature } = grant ?? { ...job.signed, digest: digestOf(job.signed.text) };
    const signer = await this.#components.evidence.verifyIntent(signature, digest, {
      isLasting: isLasting || grant !== undefined,
    });
    for (const right of job.state === "active" ? rightsToRun(job.spec) : [RUN_JOBS]) demand(signer, right);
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
