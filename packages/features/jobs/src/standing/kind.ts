// What the resource store has to know about schedules and services. It is loaded before the scheduler.
import type { SignedRecord } from "@pi-controller/feature";
import { type Edit, type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError, type SignatureProblem } from "@pi-controller/schema";
import { READ_JOB_CONTENTS, RUN_JOBS } from "../contract/jobs.ts";
import { jobResource, type StandingJob } from "../contract/resource.ts";
import { isSensorJob } from "../contract/sensor-jobs.ts";
import { REVOKED } from "../contract/views.ts";
import { formerJobs } from "../migrations/standing-jobs.ts";
import type { AcceptedJob } from "../model/definition.ts";
import { rightsToRun } from "../model/rights.ts";
import type { SchedulerContext } from "../ports.ts";
import { hasLostRole, suspensionOf, theftOf, untrustedAuthorOf } from "../revocation.ts";
import { jobOf } from "./conversion.ts";
import type { Programs } from "./programs.ts";

export type JobResources = ResourceStore<StandingJob, unknown>;

type Context = Pick<SchedulerContext, "evidence">;

/** The parts of the scheduler that the store calls. */
interface Loader {
  readonly loaded: { readonly standing: { readonly programs: Pick<Programs, "filled"> } } | undefined;
  load(): Promise<{
    readonly api: {
      readonly submissions: {
        restore(name: string, job: StandingJob | undefined, call: CallContext): Promise<void>;
      };
    };
  }>;
}

export function jobResources(context: Context & ResourceContext, loader: () => Loader): JobResources {
  const filled = (job: StandingJob): StandingJob => loader().loaded?.standing.programs.filled(job) ?? job;
  const store: JobResources = new ResourceStore<StandingJob, unknown>(context, jobResource, {
    rightsOf: (_name, job) => (job === undefined || job.paused ? [RUN_JOBS] : rightsToRun(job.spec)),
    describe,
    present: (job) => present(filled(job)),
    pageOf: (name) => (store.find(name) === undefined ? "jobs" : `jobs/${name}`),
    restorable: (job) => whyNotRestorable(store, filled(job)) ?? job,
    checkAuthor: (edit, call) => demandNoGain(context, store, { call, edit }),
    saveAgain: async (name, job, call) => (await loader().load()).api.submissions.restore(name, job, call),
    conflicts: { right: READ_JOB_CONTENTS },
    signedRecords: (standard) => ({
      list: async () => withJobRules(context, store, await standard.list()),
    }),
    // The standard part has neither their secrets nor their input files.
    backup: false,
    formerly: formerJobs,
  });
  return store;
}

/** Leaves out the command, which needs another right to read and may contain a secret. */
function describe({ name, paused, spec: { role, schedule } }: StandingJob): string {
  const kind = schedule === undefined ? `Service ${name}` : `Scheduled job ${name} (${schedule.cron})`;
  // Whoever renews the job lends it their rights.
  const job = role === undefined ? kind : `${kind} with the role ${role}`;
  return paused ? `${job}, paused` : job;
}

/** The user's signature will vouch for all of a restored job, so they see all of it. */
function present({ name, paused, programDigest, secrets, spec }: StandingJob): object {
  return {
    ...spec,
    name,
    paused,
    ...(secrets && { secrets: secrets.digest.slice(0, 8) }),
    ...(programDigest !== undefined && { program: programDigest.slice(0, 8) }),
  };
}

function whyNotRestorable(
  store: JobResources,
  { name, programDigest, secrets, spec }: StandingJob,
): string | undefined {
  if (isSensorJob(spec) && store.find(name) === undefined)
    return "It ran a device's command. Add the device again";
  if (programDigest !== undefined) return "Its long script or environment is gone. Submit the job again";
  const kept = [store.find(name)?.spec, ...store.rivalsOf(name)].map((job) => job?.secrets?.digest);
  if (secrets === undefined || kept.includes(secrets.digest)) return undefined;
  return `Its secrets have been erased. Submit the job again with ${secrets.names.join(", ")}`;
}

/** A job runs with its signer's rights, so an undo or a discarded conflict must not do what needs a takeover. */
async function demandNoGain(
  context: Context,
  store: JobResources,
  { call, edit }: { readonly call: CallContext; readonly edit: Edit },
): Promise<void> {
  const { requester } = call;
  // The answer to an undo has the commands too.
  demand(requester, READ_JOB_CONTENTS);
  const job = jobOf(edit, store.specWith(edit));
  const { id, spec, state, submittedBy, untrustedAuthor = requester.userName } = job;
  const stillNeedsTakeover = state === "paused" && untrustedAuthor !== requester.userName;
  if (state === "deleted" || stillNeedsTakeover) return;
  // Such an edit may be in the caller's own name.
  const isInDoubt =
    theftOf(context, job) !== undefined ||
    (spec.role !== undefined && (await store.log.problemOf(edit)) !== undefined);
  const author = untrustedAuthorOf(context, job, requester);
  if (!isInDoubt && author === undefined) return;
  const fault = isInDoubt ? `has no valid signature from ${submittedBy}` : `has commands from ${author}`;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `That revision of ${id} ${fault}, and would gain your rights. Read it, and submit the job yourself`,
    { manual: "guides/jobs#what-the-job-may-do" },
  );
}

/** Adds what a valid signature does not tell, and keeps users from signing commands that nobody has vouched for. */
function withJobRules(
  context: Context,
  store: JobResources,
  records: readonly SignedRecord[],
): SignedRecord[] {
  const winners = new Map(store.all().map(({ id, name }) => [name, store.latestOf(id)]));
  return records.map((record) => {
    if (store.log.unverified().some(({ content, digest }) => content !== null && digest === record.digest))
      return { ...record, keep: refuseUnverified };
    const winner = winners.get(record.key);
    if (winner === undefined) return record;
    const job = jobOf(winner, store.specWith(winner));
    const isStopped = suspensionOf(context, job) !== undefined || hasLostRole(context, job);
    return {
      ...record,
      problem: record.problem ?? ownProblem(context, job),
      isInEffect: job.state !== "active" || !isStopped,
      wasVerified: true,
    };
  });
}

/** An API token's signature outlives the node that it was used on, a password reset, and a time in which its user was disabled. A job or its role does not. */
function ownProblem(context: Context, job: AcceptedJob): SignatureProblem | undefined {
  const theft = job.state === "active" ? theftOf(context, job) : undefined;
  if (theft !== undefined) return theft === REVOKED ? "node-removed" : "user-removed";
  // A paused job counts, because rules can run it.
  return hasLostRole(context, job) ? "credential-unknown" : undefined;
}

/** A description does not show what a job would run. */
async function refuseUnverified(): Promise<void> {
  throw new MeshError(
    "FAILED_PRECONDITION",
    "This node has never verified this revision of the job. Renew it on a node that has it, or submit the job again",
  );
}
