import { type Lineage, newWriter, nextLineage } from "@pi-controller/feature/lineage";
import { signRecord } from "@pi-controller/feature/signing";
import { ZoneFollowers } from "@pi-controller/feature/zone-followers";
import { type CallContext, demand, endDryRun, requireRevision } from "@pi-controller/procedures";
import { abortable } from "@pi-controller/runtime";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { Admission } from "../admission.ts";
import type { SecretsBinding, SecretValues } from "../contract/attachments.ts";
import { MAX_STANDING_JOBS } from "../contract/index.ts";
import { RUN_JOBS, type submitJob } from "../contract/jobs.ts";
import {
  type JobRequest,
  type JobSpec,
  jobInTimeZone,
  jobKindOf,
  jobWithTimeZone,
} from "../contract/spec.ts";
import type { Custodian } from "../custody/custodian.ts";
import { type DelegationComponents, delegableSchedule, signDelegated } from "../delegation.ts";
import type { JobStore } from "../history/job-store.ts";
import type { Journal } from "../history/journal.ts";
import { makeDurable } from "../history/make-durable.ts";
import type { Members } from "../members.ts";
import { checkSpec, nameOf } from "../model/check-spec.ts";
import {
  type AcceptedJob,
  digestOf,
  editOf,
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
import type { AttachmentsPort, SchedulerContext } from "../ports.ts";
import { requireRole } from "../roles/require-role.ts";
import type { SchedulerRpc } from "../scheduler-rpc.ts";
import type { Audience } from "../secrets/messages.ts";
import type { StandingJobs } from "../standing-jobs.ts";

/** Unfinished one-off jobs in one node's custody. */
export const MAX_OPEN_JOBS = 1_000;
/** A record of the mesh document holds 64 Ki characters, including the job's header and signature. */
const MAX_STORED_LENGTH = 60 * 1024;
/** Default wait for an unreachable target. Short, because a user is usually waiting for all targets. */
const DELIVER_WITHIN_MS = 30_000;
/** A signature expires on a whole second, which may be too soon even for this node to verify it. */
const MIN_SIGNED_MS = 10_000;

type Origin = Pick<CallContext, "correlationId" | "requester">;
type Request = z.output<typeof submitJob.input> & JobSpec;

export interface SubmissionComponents
  extends DelegationComponents,
    Pick<
      SchedulerContext,
      "caughtUp" | "clock" | "documents" | "logger" | "newId" | "now" | "random" | "timeZone"
    > {
  readonly admission: Admission;
  readonly attachments?: AttachmentsPort | undefined;
  readonly journal: Pick<Journal, "emit">;
  readonly members: Members;
  readonly peers: Pick<SchedulerRpc, "tryAsk">;
  readonly standing: Pick<StandingJobs, "publish" | "refresh">;
  readonly store: JobStore;
  readonly custodian: Pick<Custodian, "direct" | "jobs">;
  /** Aborts when the peer stops. */
  readonly stopping: AbortSignal;
}

/** Turns users' requests into signed jobs and revisions. */
export class Submissions {
  readonly #components: SubmissionComponents;
  readonly #zones: ZoneFollowers;
  /** This process's id in lineages. */
  #writer: string | undefined;

  constructor(components: SubmissionComponents) {
    this.#components = components;
    this.#zones = new ZoneFollowers(components, "job");
  }

  /** @throws MeshError INVALID_ARGUMENT, NOT_FOUND, RESOURCE_EXHAUSTED; as `CallContext.signIntent` */
  async submit(
    { direct = false, paused = false, secrets: values = {}, ...spec }: Request,
    call: CallContext,
  ): Promise<AcceptedJob> {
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
    this.#requireRevision(job, call);
    if (call.isDryRun === true) await this.#signFirst(job, call);
    endDryRun(call);
    if (spec.inputs.length > 0)
      await this.#attachments().inputs.fetch(spec.inputs, new AbortController().signal);
    const secrets = Object.keys(values).length === 0 ? undefined : await this.#distribute(job, values, call);
    // Secrets and a role go to the holder of the lock. A node that declines a job in its name must not keep them.
    const needsLock = secrets !== undefined || spec.role !== undefined;
    const placed = isDirect && !needsLock ? await this.#launchDirectly(job, call) : undefined;
    return placed ?? this.#launch({ ...job, ...(secrets && { secrets }) }, call);
  }

  /** For entity tags. It is `none` unless the job is a schedule or service. */
  revisionOf(id: string): string {
    const job = this.#components.store.job(id);
    const exists = job !== undefined && isStanding(job) && job.state !== "deleted";
    return exists ? digestOf(job.signed.text).slice(0, 16) : "none";
  }

  /** Gives a schedule without a time zone that of the schedule that it replaces, or else the mesh's. */
  withTimeZone<Given extends JobRequest>(request: Given): Given & JobSpec {
    return jobWithTimeZone(request, this.#storedZoneOf(request) ?? this.#components.timeZone());
  }

  /** Like `submit`, for a request whose schedule may name no time zone. */
  async submitRequest(request: z.output<typeof submitJob.input>, call: CallContext): Promise<AcceptedJob> {
    const before = this.#storedZoneOf(request);
    const job = await this.submit(this.withTimeZone(request), call);
    if (request.schedule !== undefined)
      await this.#zones.record(job.id, { named: request.schedule.timeZone, before });
    return job;
  }

  /** Signs the caller's schedules that follow the mesh's zone again, with the new zone. */
  followTimeZone(timeZone: string, call: CallContext): Promise<void> {
    const own = this.#components.store
      .standingJobs()
      .filter(({ submittedBy }) => submittedBy === call.requester.userName);
    const schedules = own.map((job) => ({
      name: job.id,
      timeZone: job.spec.schedule?.timeZone,
      move: () => this.#moveToZone(job, timeZone, call),
    }));
    return this.#zones.move(schedules, timeZone);
  }

  async #moveToZone(job: AcceptedJob, timeZone: string, call: CallContext): Promise<void> {
    const { admission, store } = this.#components;
    demand(call.requester, RUN_JOBS);
    // A new signature would start a suspended job, or undo a change that was made meanwhile.
    if (!(await admission.isSignatureValid(job)) || store.job(job.id)?.revision !== job.revision)
      throw new MeshError("FAILED_PRECONDITION", "The job is suspended, or has just been changed");
    const { signed: _signed, spec, ...header } = job;
    const moved = { ...header, ...this.#stamp(job.id, call), spec: jobInTimeZone(spec, timeZone) };
    await this.#dispatch(await this.#sign(moved, call));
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
    const requester = await evidence.verifyIntent(grant, grantDigestOf(name, nodes.self), {
      isLasting: true,
    });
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
    const { admission, journal, standing, store } = this.#components;
    const { signed: _signed, ...before } = job;
    const change = isStanding(job) ? this.#stamp(job.id, call) : { revision: job.revision + 1 };
    const definition = { ...(state === "deleted" ? withoutContents(before) : before), ...change, state };
    const revised = await this.#sign(definition, call);
    endDryRun(call);
    if (isStanding(revised)) await standing.publish(revised);
    else admission.accept(revised, ["custody"]);
    const data = { job: job.id, name: job.spec.name, by: call.requester.userName };
    journal.emit(revised, "jobs.job.changed", { ...data, change: state === "active" ? "resumed" : state });
    await store.synced(job.id);
    if (state === "deleted") await this.#zones.forget(job.id);
    return revised;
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
    const { members, newId, nodes } = this.#components;
    const spec = { ...given, name: nameOf(given) };
    const targets = this.targetsOf(spec);
    this.requireRoomFor(spec);
    if (jobKindOf(spec) !== "once") {
      const stamp = this.#stamp(spec.name, call);
      return {
        id: spec.name,
        state: "active",
        spec,
        targets: [],
        custodians: [],
        expiresAtMs: null,
        ...stamp,
      };
    }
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
    const stamp = { ...this.#stamp(id, call), revision: 1 };
    const withinMs = isAnywhere ? moveWithinMs(spec) : (spec.startWithinMs ?? DELIVER_WITHIN_MS);
    return {
      id,
      state: "active",
      spec,
      targets,
      custodians,
      expiresAtMs: stamp.submittedAtMs + withinMs,
      ...stamp,
    };
  }

  /** The time serves as revision, so that the later of two concurrent changes wins. */
  #stamp(
    id: string,
    call: Origin,
  ): Pick<JobDefinition, "correlationId" | "revision" | "submittedAtMs" | "submittedBy"> {
    const { now, store } = this.#components;
    const submittedAtMs = Math.floor(now());
    const revision = Math.max(submittedAtMs, (store.job(id)?.revision ?? 0) + 1);
    return {
      revision,
      submittedAtMs,
      submittedBy: call.requester.userName,
      correlationId: call.correlationId,
    };
  }

  async #launch(definition: JobDefinition, call: CallContext): Promise<AcceptedJob> {
    const job = await this.#signFirst(definition, call);
    // Another save may have arrived while the secrets were being sent.
    this.#requireRevision(job, call);
    call.beginChange?.();
    return this.#dispatch(job, call.tell);
  }

  #requireRevision({ id }: JobDefinition, call: CallContext): void {
    requireRevision(this.revisionOf(id), `The job ${id}`, call);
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

  #announce(job: AcceptedJob, tell: CallContext["tell"]): void {
    tell?.({ target: job.id });
    this.#components.journal.emit(job, "jobs.job.submitted", {
      job: job.id,
      name: job.spec.name,
      by: job.submittedBy,
    });
  }

  async #dispatch(job: AcceptedJob, tell?: CallContext["tell"]): Promise<AcceptedJob> {
    const { admission, nodes, peers, standing } = this.#components;
    if (isStanding(job)) await standing.publish(job);
    else admission.accept(job);
    this.#announce(job, tell);
    await makeDurable(this.#components, job);
    const others = job.custodians.filter((node) => node !== nodes.self);
    await Promise.all(others.map((node) => peers.tryAsk(node, "jobs.deliver", job.signed)));
    return job;
  }

  /** A signature cannot outlast the login that made it, so the expiry is halved until it fits, down to the start deadline. */
  async #signFirst(definition: JobDefinition, call: CallContext): Promise<AcceptedJob> {
    const { expiresAtMs, spec, submittedAtMs } = definition;
    if (expiresAtMs === null) return this.#sign(definition, call);
    const withinMs = expiresAtMs - submittedAtMs;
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
    const lineage = isStanding(definition) && { lineage: this.#lineageOf(definition) };
    const signature = await (validForMs === undefined
      ? signRecord(call, digest)
      : call.signIntent(digest, validForMs));
    return this.#components.admission.verify({ text, signature, ...lineage });
  }

  #lineageOf({ id, revision }: JobDefinition): Lineage {
    const { random, store } = this.#components;
    const stored = store.job(id);
    this.#writer ??= newWriter(random);
    return nextLineage(stored && editOf(stored), this.#writer, revision);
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
  return withoutProgram(job);
}

function requireRoom(count: number, maximum: number, what: string): void {
  if (count >= maximum)
    throw new MeshError("RESOURCE_EXHAUSTED", `The limit of ${maximum} ${what} has been reached`);
}
