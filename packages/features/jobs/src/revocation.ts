// No job outlives the theft of its user, or of the node on which it was signed: that node can sign for all who have logged in on it.
import type { Requester } from "@pi-controller/procedures";
import { SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { REVOKED, ROLE_LAPSED, signerRemoved, signerStolen } from "./contract/views.ts";
import type { JobStore } from "./history/job-store.ts";
import type { Journal } from "./history/journal.ts";
import type { Members } from "./members.ts";
import { type AcceptedJob, isStanding } from "./model/definition.ts";
import { usesHardware } from "./model/placement.ts";
import type { Ending } from "./model/runs.ts";
import type { SchedulerContext } from "./ports.ts";

type Context = Pick<SchedulerContext, "evidence">;

const CHECK_EVERY_MS = 10_000;

/** Why a job may be a thief's; undefined unless its node or its user was stolen. */
export function theftOf({ evidence }: Context, { signed, submittedBy }: AcceptedJob): string | undefined {
  const { isNodeTrusted, isUserStolen } = evidence.recallIntent(signed.signature);
  if (isUserStolen === true) return signerStolen(submittedBy);
  return isNodeTrusted ? undefined : REVOKED;
}

/** @throws MeshError UNAUTHENTICATED */
export function demandNotStolen(context: Context, job: AcceptedJob): void {
  const theft = theftOf(context, job);
  if (theft !== undefined) throw new MeshError("UNAUTHENTICATED", theft);
}

/**
 * A triggered run is signed by whoever triggers it, and a pause by whoever pauses, so neither may vouch for a thief's commands.
 *
 * @throws MeshError UNAUTHENTICATED or FAILED_PRECONDITION
 */
export function demandTriggerable(context: Context, schedule: AcceptedJob): void {
  const { id, untrustedAuthor } = schedule;
  demandNotStolen(context, schedule);
  if (untrustedAuthor !== undefined) throw needsTakeover(id, untrustedAuthor);
}

/** A paused job of an earlier release can name any submitter, so only the signature tells. */
export function isSignedBy({ evidence }: Context, { signed }: AcceptedJob, caller: Requester): boolean {
  return evidence.recallIntent(signed.signature).signer?.userName === caller.userName;
}

/** The user who has written a job, if it is suspended or its role exceeds their rights, and the caller has to take it over. */
export function untrustedAuthorOf(context: Context, job: AcceptedJob, caller: Requester): string | undefined {
  const { role } = job.spec;
  const { holdsRole, signer } = context.evidence.recallIntent(job.signed.signature);
  const wouldGain = suspensionOf(context, job) !== undefined || (role !== undefined && !holdsRole(role));
  const otherSigner =
    wouldGain && !isSignedBy(context, job, caller) ? (signer?.userName ?? job.submittedBy) : undefined;
  // A signer can put any name in `untrustedAuthor`, so even the caller's own does not spare the takeover.
  return otherSigner ?? job.untrustedAuthor;
}

export function needsTakeover(id: string, author: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `${id} has commands from ${author}, and would gain your rights. Read it, and then run: pictl jobs resume ${id} --take-over`,
    { reason: "NEEDS_TAKEOVER", manual: "guides/jobs#what-the-job-may-do" },
  );
}

/** Why a job cannot run until a user signs it again; undefined if it can. */
export function suspensionOf(context: Context, job: AcceptedJob): string | undefined {
  const theft = theftOf(context, job);
  if (theft !== undefined || !isStanding(job)) return theft;
  const { credential, signer } = context.evidence.recallIntent(job.signed.signature);
  const hasRole = job.spec.role !== undefined;
  // An ordinary withdrawal keeps both the signer and the credential.
  if (signer === undefined && (hasRole || usesHardware(job.spec))) return signerRemoved(job.submittedBy);
  return hasRole && credential === "revoked" ? ROLE_LAPSED : undefined;
}

/** Unless it is suspended too, such a job still runs: nobody has asked to stop it, and it may need its role only to report. */
export function hasLostRole({ evidence }: Context, { signed, spec }: AcceptedJob): boolean {
  return spec.role !== undefined && evidence.recallIntent(signed.signature).credential !== "valid";
}

/** Adds the likely cause to the exit code of a run that has failed without its role. */
export function withLostRole(context: Context, job: AcceptedJob, ending: Ending): Ending {
  if (ending.state !== "failed" || !isStanding(job) || !hasLostRole(context, job)) return ending;
  return {
    ...ending,
    reason: `${ending.reason ?? "failed"}; the job has lost its role: run pictl security signatures renew`,
  };
}

/** @throws MeshError UNAUTHENTICATED */
export function demandNotSuspended(context: Context, job: AcceptedJob): void {
  const reason = suspensionOf(context, job);
  if (reason !== undefined) throw new MeshError("UNAUTHENTICATED", reason);
}

export interface RevocationWatchComponents
  extends Pick<SchedulerContext, "clock" | "evidence" | "logger" | "nodes"> {
  readonly journal: Pick<Journal, "emit">;
  readonly members: Pick<Members, "inOrderFor">;
  readonly store: Pick<JobStore, "standingJobs">;
}

/** Announces the schedules and services that have been suspended, so that users need not wait for a run to fail. */
export class RevocationWatch {
  readonly #components: RevocationWatchComponents;
  readonly #timer: SingleTimer;
  /** The signatures of the jobs that were suspended at the last check. */
  #known = new Set<string>();
  #isStopped = false;

  constructor(components: RevocationWatchComponents) {
    this.#components = components;
    this.#timer = new SingleTimer(components.clock, () => {
      try {
        this.#check();
      } catch (error) {
        components.logger.warn({ error }, "Could not check who signed the schedules and services");
        this.ensure();
      }
    });
  }

  /** Watches for as long as there is an active standing job. */
  ensure(): void {
    if (!this.#isStopped) this.#timer.ensure(CHECK_EVERY_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  #check(): void {
    const { journal, members, nodes, store } = this.#components;
    const active = store.standingJobs().filter(({ state }) => state === "active");
    const suspended = new Set<string>();
    for (const job of active) {
      const reason = suspensionOf(this.#components, job);
      if (reason === undefined) continue;
      suspended.add(job.signed.signature);
      // Every node has the job, and one event is enough.
      if (!this.#known.has(job.signed.signature) && members.inOrderFor(job.id)[0] === nodes.self)
        journal.emit(job, "jobs.job.suspended", { job: job.id, name: job.spec.name, reason });
    }
    this.#known = suspended;
    if (active.length > 0) this.ensure();
  }
}
