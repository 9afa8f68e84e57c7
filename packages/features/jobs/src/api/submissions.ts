import { signRecord } from "@pi-controller/feature/signing";
import { followsAfterSave } from "@pi-controller/feature/zone-followers";
import { type CallContext, demand, endDryRun, requireRevision } from "@pi-controller/procedures";
import { abortable } from "@pi-controller/runtime";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { Admission } from "../admission.ts";
import type { SecretsBinding, SecretValues } from "../contract/attachments.ts";
import { MAX_STANDING_JOBS } from "../contract/index.ts";
import { RUN_JOBS, type submitJob } from "../contract/jobs.ts";
import type { StandingJob } from "../contract/resource.ts";
import {
  type JobRequest,
  type JobSpec,
  jobInTimeZone,
  jobKindOf,
  jobWithTimeZone,
} from "../contract/spec.ts";
import type { Custodian } from "../custody/custodian.ts";
import { type DelegationComponents, delegableSchedule, digestToGrant, signDelegated } from "../delegation.ts";
import type { JobStore } from "../history/job-store.ts";
import type { Journal } from "../history/journal.ts";
import { makeDurable } from "../history/make-durable.ts";
import type { Members } from "../members.ts";
import { checkSpec, nameOf } from "../model/check-spec.ts";
import {
  type AcceptedJob,
  digestOf,
  grantDigestOf,
  isStanding,
  type JobDefinition,
  lockNameOf,
  MAX_CUSTODIANS,
  runsAnywhere,
  withoutProgram,
} from "../model/definition.ts";
import { moveWithinMs } from "../model/due-work.ts";
import { mismatches } from "../model/placement.ts";
import type { AttachmentsPort, NameCheck, SchedulerContext } from "../ports.ts";
import { isSignedBy } from "../revocation.ts";
import { requireRole } from "../roles/require-role.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";
import type { Audience } from "../secrets/messages.ts";
import { standingJobOf } from "../standing/conversion.ts";
import type { StandingJobs } from "../standing/standing-jobs.ts";

/** Unfinished one-off jobs in one node's custody. */
export const MAX_OPEN_JOBS = 1_000;
/** A record of the mesh document holds 64 Ki characters, including the job's header and signature. */
const MAX_STORED_LENGTH = 60 * 1024;
/** Default wait for an unreachable target. Short, because a user is usually waiting for all targets. */
const DELIVER_WITHIN_MS = 30_000;
/** A signature expires on a whole second, which may be too soon even for this node to verify it. */
const MIN_SIGNED_MS = 10_000;

type Origin = Pick<CallContext, "correlationId" | "requester">;

export interface SubmissionComponents
  extends DelegationComponents,
    Pick<SchedulerContext, "caughtUp" | "clock" | "logger" | "newId" | "now" | "timeZone"> {
  readonly admission: Admission;
  readonly attachments?: AttachmentsPort | undefined;
  readonly journal: Pick<Journal, "emit">;
  readonly members: Members;
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
  readonly requireNotInCluster?: NameCheck | undefined;
  readonly standing: StandingJobs;
  readonly store: JobStore;
  readonly custodian: Pick<Custodian, "direct" | "jobs">;
  /** Aborts when the peer stops. */
  readonly stopping: AbortSignal;
}

/** Turns users' requests into signed jobs and revisions. */
export class Submissions {
  readonly #components: SubmissionComponents;

  constructor(components: SubmissionComponents) {
    this.#components = components;
  }

  /** @throws MeshError INVALID_ARGUMENT, NOT_FOUND, RESOURCE_EXHAUSTED; as `CallContext.signIntent` */
  async submit(request: z.output<typeof submitJob.input>, call: CallContext): Promise<AcceptedJob> {
    const { direct = false, paused = false, secrets: values = {}, ...spec } = this.withTimeZone(request);
    checkSpec(spec, Object.keys(values), this.#components.now());
    requireRole(this.#components, spec);
    if (paused && jobKindOf(spec) === "once")
      throw fieldError("Invalid job", "paused", "needs a schedule or a service");
    if (direct && jobKindOf(spec) !== "once")
      throw fieldError("Invalid job", "direct", "needs a one-off job");
    const isDirect = direct && runsAnywhere({ spec });
    const job: JobDefinition = {
      ...this.#define(isDirect ? { ...spec, reschedule: false } : spec, call),
      state: paused ? "paused" : "active",
      ...(spec.name !== undefined && jobKindOf(spec) === "once" && { isNamed: true }),
    };
    requireRevision(this.revisionOf(job.id), `The job ${job.id}`, call);
    const launch = (definition: JobDefinition): Promise<AcceptedJob> =>
      isStanding(definition)
        ? this.#save(definition, this.#followsZone(request), call)
        : this.#launch(definition, call);
    if (call.isDryRun === true) return launch(job);
    await this.#fetchInputs(spec);
    const secrets = Object.keys(values).length === 0 ? undefined : await this.#distribute(job, values, call);
    // Secrets and a role go to the holder of the lock. A node that declines a job in its name must not keep them.
    const needsLock = secrets !== undefined || spec.role !== undefined;
    const placed = isDirect && !needsLock ? await this.#launchDirectly(job, call) : undefined;
    return placed ?? launch({ ...job, ...(secrets && { secrets }) });
  }

  /** For entity tags. It is `none` unless the job is a schedule or service. */
  revisionOf(id: string): string {
    return this.#components.standing.revisionOf(id);
  }

  /** Gives a schedule without a time zone that of the schedule that it replaces, or else the mesh's. */
  withTimeZone<Given extends JobRequest>(request: Given): Given & JobSpec {
    return jobWithTimeZone(request, this.#storedZoneOf(request) ?? this.#components.timeZone());
  }

  /**
   * Signs the schedules that follow the mesh's zone again, with the new zone. Only the caller's own, since another user's would gain
   * the caller's rights. It never rejects, because the mesh's zone has already been changed.
   */
  async followTimeZone(timeZone: string, call: CallContext): Promise<void> {
    const { logger, standing, store } = this.#components;
    for (const job of store.standingJobs()) {
      const isOwn = isSignedBy(this.#components, job, call.requester);
      if (!isOwn || job.spec.schedule?.timeZone === timeZone || !standing.followsZone(job.id)) continue;
      try {
        // A new signature would start a suspended job, or undo a deletion that this node has missed.
        if (!standing.isContested(job.id) && (await standing.isSignatureValid(job)))
          this.#announce(await standing.revise({ ...job, spec: jobInTimeZone(job.spec, timeZone) }, call));
      } catch (error) {
        logger.warn({ error, job: job.id }, "Could not save a schedule's time zone");
      }
    }
  }

  #followsZone(request: JobRequest): boolean {
    const { standing, timeZone } = this.#components;
    const { name = "", schedule } = request;
    const zones = { named: schedule?.timeZone, before: this.#storedZoneOf(request) };
    return followsAfterSave({ ...zones, wasFollowing: standing.followsZone(name) }, timeZone() ?? "UTC");
  }

  #storedZoneOf({ name }: JobRequest): string | undefined {
    const job = name === undefined ? undefined : this.#components.store.job(name);
    return job?.state === "deleted" ? undefined : job?.spec.schedule?.timeZone;
  }

  /** Submits a one-off copy of a schedule. */
  async trigger(schedule: AcceptedJob, call: CallContext): Promise<AcceptedJob> {
    const { schedule: _schedule, ...spec } = schedule.spec;
    const { id: copyOf, secrets } = schedule;
    const job = { ...this.#define(spec, call, copyOf), copyOf, ...(secrets && { secrets }) };
    if (secrets && runsAnywhere(job)) await this.#attachments().secrets.admit(secrets, lockNameOf(job), call);
    return this.#launch(job, call);
  }

  /** @throws MeshError as `delegableSchedule` */
  checkGrantable(name: string): void {
    delegableSchedule(this.#components, name);
  }

  /**
   * Signs the caller's consent that `node` may trigger a schedule from now on.
   *
   * @throws MeshError PERMISSION_DENIED; as `delegableSchedule`
   */
  async grant(name: string, node: NodeId, call: CallContext): Promise<string> {
    demand(call.requester, RUN_JOBS);
    return signRecord(call, grantDigestOf(delegableSchedule(this.#components, name).id, node));
  }

  /**
   * Like `trigger`, in the name of the user who signed `grant` for this node.
   *
   * @throws MeshError UNAUTHENTICATED or PERMISSION_DENIED if the grant is no longer valid; as `delegableSchedule`
   */
  async triggerGranted(name: string, grant: string): Promise<AcceptedJob> {
    const { admission, caughtUp, evidence, newId, nodes, signer, standing } = this.#components;
    // The schedule may have been deleted or changed while this node was off.
    await abortable(caughtUp, this.#components.stopping);
    await standing.refresh(name);
    const { id: copyOf, secrets, spec: scheduled } = delegableSchedule(this.#components, name);
    const { schedule: _schedule, ...spec } = scheduled;
    const digest = digestToGrant(this.#components, { signature: grant, job: name, node: nodes.self });
    const requester = await evidence.verifyIntent(grant, digest, { isLasting: true });
    const copy = {
      ...this.#define(spec, { correlationId: newId(), requester }, copyOf),
      copyOf,
      ...(secrets && { secrets }),
    };
    return this.#dispatch(await admission.verify(signDelegated(signer, copy, grant)));
  }

  /**
   * Signs and stores the revision that puts a job into another state.
   *
   * @param job verified by this node unless it is being deleted, because the user's signature will vouch for all of it
   */
  async revise(job: AcceptedJob, state: JobDefinition["state"], call: CallContext): Promise<AcceptedJob> {
    const { admission, standing } = this.#components;
    const revised = isStanding(job)
      ? await standing.revise({ ...job, state }, call)
      : admission.accept(await this.#signEnd(job, state, call), ["custody"]);
    await this.#finishChange(revised, state === "active" ? "resumed" : state, call);
    return revised;
  }

  /** Saves an earlier revision of a schedule or service, or deletes it; see `Behaviour.saveAgain`. @throws MeshError as `submit` */
  async restore(name: string, earlier: StandingJob | undefined, call: CallContext): Promise<void> {
    const { requireNotInCluster, standing } = this.#components;
    demand(call.requester, RUN_JOBS);
    if (earlier !== undefined) {
      const { spec } = standing.programs.filled(earlier);
      requireRole(this.#components, spec);
      this.targetsOf(spec);
      await requireNotInCluster?.(name, call);
      await this.#fetchInputs(spec);
    }
    await this.#finishChange(
      await standing.save(name, earlier, call),
      earlier ? "restored" : "deleted",
      call,
    );
  }

  async #signEnd(job: AcceptedJob, state: JobDefinition["state"], call: CallContext): Promise<AcceptedJob> {
    const { signed: _signed, ...before } = job;
    const kept = state === "deleted" ? withoutContents(before) : before;
    const ended = await this.#sign({ ...kept, revision: job.revision + 1, state }, call);
    endDryRun(call);
    return ended;
  }

  async #finishChange(job: AcceptedJob, change: string, call: CallContext): Promise<void> {
    const { journal, store } = this.#components;
    const { correlationId } = isStanding(job) ? call : job;
    const data = { job: job.id, name: job.spec.name, by: call.requester.userName, change };
    journal.emit({ ...job, correlationId }, "jobs.job.changed", data);
    await store.synced(job.id);
  }

  /** The nodes that a job would be sent to. @throws MeshError NOT_FOUND for a node that is not a member */
  targetsOf(spec: JobSpec): NodeId[] {
    const { members, nodes } = this.#components;
    const { placement } = spec;
    if (placement.kind === "cluster")
      throw fieldError("Invalid job", "placement", "this node does not support clusters");
    const targets = members.targetsOf(placement);
    const stranger = targets.find((node) => !nodes.all().includes(node));
    if (stranger !== undefined)
      throw new MeshError("NOT_FOUND", `${nodes.nameOf(stranger)} is not a member of the mesh`);
    if (placement.kind === "nodes") return targets;
    const suitable = members.facts().filter((node) => mismatches(spec, node).length === 0);
    return targets.filter((node) => suitable.some(({ id }) => id === node));
  }

  /** @throws MeshError RESOURCE_EXHAUSTED if there are too many jobs of its kind; INVALID_ARGUMENT if it is too large to store */
  requireRoomFor(spec: JobSpec): void {
    const { custodian, store } = this.#components;
    if (jobKindOf(spec) === "once")
      return requireRoom(custodian.jobs, MAX_OPEN_JOBS, "unfinished jobs on this node");
    // The record holds the JSON text as a string, which escapes it once more.
    if (JSON.stringify(JSON.stringify(spec)).length > MAX_STORED_LENGTH) {
      const limit = `${MAX_STORED_LENGTH / 1024} KiB, in which each quote and backslash counts four times`;
      throw fieldError("Invalid job", "", `must be at most ${limit}; upload large data as an input file`);
    }
    const others = store.standingJobs().filter(({ id }) => id !== spec.name);
    requireRoom(others.length, MAX_STANDING_JOBS, "schedules and services");
  }

  /** @param copyOf the schedule that is triggered. The copy shares its custodians, so that they know of all its runs */
  #define(given: JobSpec, call: Origin, copyOf?: string): JobDefinition {
    const { members, newId, nodes, now } = this.#components;
    const spec = { ...given, name: nameOf(given) };
    const targets = this.targetsOf(spec);
    this.requireRoomFor(spec);
    const common = {
      revision: 1,
      state: "active",
      spec,
      submittedBy: call.requester.userName,
      submittedAtMs: Math.floor(now()),
      correlationId: call.correlationId,
    } as const;
    if (jobKindOf(spec) !== "once")
      return { ...common, id: spec.name, targets: [], custodians: [], expiresAtMs: null };
    const isAnywhere = runsAnywhere({ spec });
    if (!isAnywhere && targets.length === 0) {
      throw new MeshError(
        "NOT_FOUND",
        "No node matches the job's placement and requirements. A dry run shows why",
      );
    }
    const id = newId();
    const others = isAnywhere ? members.inOrderFor(copyOf ?? id).filter((node) => node !== nodes.self) : [];
    const custodians = [nodes.self, ...others].slice(0, MAX_CUSTODIANS);
    const withinMs = isAnywhere ? moveWithinMs(spec) : (spec.startWithinMs ?? DELIVER_WITHIN_MS);
    return { ...common, id, targets, custodians, expiresAtMs: common.submittedAtMs + withinMs };
  }

  async #save(definition: JobDefinition, followsZone: boolean, call: CallContext): Promise<AcceptedJob> {
    const { standing, store } = this.#components;
    const job = await standing.save(definition.id, { ...standingJobOf(definition), followsZone }, call);
    this.#announce(job, call.tell);
    await store.synced(job.id);
    return job;
  }

  async #launch(definition: JobDefinition, call: CallContext): Promise<AcceptedJob> {
    const job = await this.#signFirst(definition, call);
    endDryRun(call);
    call.beginChange?.();
    return this.#dispatch(job, call.tell);
  }

  /** @returns undefined if no node can start the job now */
  async #launchDirectly(wanted: JobDefinition, call: CallContext): Promise<AcceptedJob | undefined> {
    const job = await this.#components.custodian.direct.place(wanted, call.requester, async (node) => {
      const named = this.#define({ ...wanted.spec, placement: { kind: "nodes", nodes: [node] } }, call);
      const signed = await this.#signFirst({ ...wanted, ...named }, call);
      call.beginChange?.();
      return signed;
    });
    if (job !== undefined) this.#announce(job, call.tell);
    return job;
  }

  #announce(job: AcceptedJob, tell?: CallContext["tell"]): void {
    tell?.({ target: job.id });
    this.#components.journal.emit(job, "jobs.job.submitted", {
      job: job.id,
      name: job.spec.name,
      by: job.submittedBy,
    });
  }

  async #dispatch(job: AcceptedJob, tell?: CallContext["tell"]): Promise<AcceptedJob> {
    const { admission, nodes, peers } = this.#components;
    admission.accept(job);
    this.#announce(job, tell);
    await makeDurable(this.#components, job);
    const others = job.custodians.filter((node) => node !== nodes.self);
    await Promise.all(others.map((node) => peers.tryAsk(node, "jobs.deliver", job.signed)));
    return job;
  }

  /** A signature cannot outlast the login that made it, so the expiry is halved until it fits, down to the start deadline. */
  async #signFirst(definition: JobDefinition, call: CallContext): Promise<AcceptedJob> {
    const { expiresAtMs, spec, submittedAtMs } = definition;
    const withinMs = (expiresAtMs ?? submittedAtMs) - submittedAtMs;
    try {
      return await this.#sign(definition, call, Math.max(withinMs, MIN_SIGNED_MS));
    } catch (error) {
      const outlastsLogin = error instanceof MeshError && error.code === "FAILED_PRECONDITION";
      const leastMs = spec.startWithinMs ?? DELIVER_WITHIN_MS;
      if (!outlastsLogin || withinMs <= leastMs) throw error;
      const shorterMs = Math.max(Math.floor(withinMs / 2), leastMs);
      return this.#signFirst({ ...definition, expiresAtMs: submittedAtMs + shorterMs }, call);
    }
  }

  /** @param validForMs omitted for a lasting signature */
  async #sign(definition: JobDefinition, call: CallContext, validForMs?: number): Promise<AcceptedJob> {
    const text = JSON.stringify(definition);
    const digest = digestOf(text);
    const signature = await (validForMs === undefined
      ? signRecord(call, digest)
      : call.signIntent(digest, validForMs));
    return this.#components.admission.verify({ text, signature });
  }

  async #fetchInputs({ inputs }: Pick<JobSpec, "inputs">): Promise<void> {
    if (inputs.length > 0) await this.#attachments().inputs.fetch(inputs, new AbortController().signal);
  }

  #distribute(job: JobDefinition, values: SecretValues, call: CallContext): Promise<SecretsBinding> {
    const keepUntilMs = job.expiresAtMs ?? job.submittedAtMs;
    return this.#attachments().secrets.distribute(
      { jobId: job.id, values, audience: audienceOf(job), keepUntilMs },
      call,
    );
  }

  #attachments(): AttachmentsPort {
    const { attachments } = this.#components;
    if (attachments === undefined)
      throw new MeshError("UNIMPLEMENTED", "This node does not support job secrets or input files");
    return attachments;
  }
}

/** The nodes that may see a job's secrets. */
export function audienceOf(job: JobDefinition): Audience {
  const { needs, placement } = job.spec;
  if (runsAnywhere(job)) return { kind: "lock", name: lockNameOf(job) };
  if (!isStanding(job)) return { kind: "nodes", nodes: job.targets };
  if (placement.kind === "nodes") return { kind: "nodes", nodes: placement.nodes };
  const selectors = [placement.kind === "selector" ? placement.selector : undefined, needs.labels];
  return { kind: "selector", selector: selectors.filter((each) => each !== undefined).join(",") };
}

/** A deleted job is remembered, but its program and environment are not. */
function withoutContents({ secrets: _secrets, ...job }: JobDefinition): JobDefinition {
  return { ...job, spec: withoutProgram(job.spec) };
}

function requireRoom(count: number, maximum: number, what: string): void {
  if (count >= maximum)
    throw new MeshError("RESOURCE_EXHAUSTED", `The limit of ${maximum} ${what} has been reached`);
}
