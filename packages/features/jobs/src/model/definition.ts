// The signed job definition.
import { hash } from "node:crypto";
import {
  correlationIdSchema,
  type NodeId,
  nodeIdSchema,
  parseInput,
  parseJson,
  ulidSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import { secretsBindingSchema } from "../contract/attachments.ts";
import {
  type JobSpec,
  jobKindOf,
  jobKindSchema,
  jobNameSchema,
  jobSpecSchema,
  placementSchema,
  scheduleSchema,
} from "../contract/spec.ts";
import { jobIdSchema } from "../contract/views.ts";
import { unwrapFields } from "../migrations/wrapped-fields.ts";

export const MAX_CUSTODIANS = 3;

/** Unix time in ms, within the range of an RFC 3339 timestamp. */
export const timeMsSchema = z.int().min(0).max(Date.UTC(9999, 0));

const headerShape = {
  id: jobIdSchema,
  /** The higher one wins. Pausing, cancelling and deleting a job each make a new revision. */
  revision: timeMsSchema,
  state: z.enum(["active", "paused", "cancelled", "deleted"]),
  /** The nodes that each run a one-off job. A standing job's placement is evaluated as it runs. */
  targets: z.array(nodeIdSchema).max(1_024),
  /** The nodes that track a one-off job to completion; the submitter is first. */
  custodians: z.array(nodeIdSchema).max(MAX_CUSTODIANS),
  submittedBy: z.string().max(256),
  submittedAtMs: timeMsSchema,
  /** No node takes on a one-off job after this. Null for a standing job. */
  expiresAtMs: timeMsSchema.nullable(),
  correlationId: correlationIdSchema,
};

/** Strict, so that a peer refuses a job with a field that it would not honour. */
const definitionSchema = z
  .strictObject({
    ...headerShape,
    spec: jobSpecSchema.extend({ name: jobNameSchema }),
    secrets: secretsBindingSchema.optional(),
    /** The schedule that this job was triggered from, and whose secrets it uses. */
    copyOf: jobIdSchema.optional(),
    /** Set for a one-off job whose name the user chose. */
    isNamed: z.literal(true).optional(),
    /** For a job that somebody else has paused: its author, if resuming it would lend them rights. */
    untrustedAuthor: z.string().max(256).optional(),
    /** The node template from which this node has derived a service; see `sensors/template-commands.ts`. */
    template: z.string().max(63).optional(),
  })
  .refine(
    ({ expiresAtMs, id, spec }) =>
      jobKindOf(spec) === "once"
        ? expiresAtMs !== null && ulidSchema.safeParse(id).success
        : expiresAtMs === null && id === spec.name,
    "must be a one-off job with a ULID and an expiry, or a schedule or service with its name as its id",
  );
export type JobDefinition = z.output<typeof definitionSchema>;

/** A definition as JSON text, which nodes store and pass on unchanged. */
export const signedJobSchema = z.object({
  text: z.string().max(128 * 1024),
  signature: z.string().max(8_192),
  /** The text of the edit from which a schedule or service was derived. The signature then covers that, and not `text`. Empty for a template's. */
  edit: z
    .string()
    .max(128 * 1024)
    .optional(),
});
export type SignedJob = z.infer<typeof signedJobSchema>;

export interface AcceptedJob extends JobDefinition {
  readonly signed: SignedJob;
}

/** The part of a definition that is visible to anyone who may list jobs. */
export const jobSummarySchema = z.object({
  ...headerShape,
  name: jobNameSchema,
  kind: jobKindSchema,
  placement: placementSchema,
  schedule: scheduleSchema.nullable(),
  priority: z.int(),
  startWithinMs: z.int().positive().optional(),
});
export type JobSummary = z.infer<typeof jobSummarySchema>;

export function summaryOf(job: AcceptedJob): JobSummary {
  const { spec, secrets: _secrets, copyOf: _copyOf, isNamed: _isNamed, signed: _signed, ...header } = job;
  const { name, placement, priority, schedule = null, startWithinMs } = spec;
  return { ...header, name, kind: jobKindOf(spec), placement, schedule, priority, startWithinMs };
}

/** Does not verify the signature. @throws MeshError INVALID_ARGUMENT */
export function parseJob(signed: SignedJob): AcceptedJob {
  const job = parseInput(definitionSchema, parseJson(signed.text), "job");
  // The rights for an edit were checked against its fields as they are.
  const decoded = isStanding(job) && signed.edit !== undefined ? undefined : unwrapFields(job.spec);
  return { ...(decoded ? parseInput(definitionSchema, { ...job, ...decoded }, "job") : job), signed };
}

/** The digest that the user signs. The prefix keeps a job's signature from being valid for anything else. */
export function digestOf(text: string): string {
  return hash("sha256", `job\n${text}`);
}

/** Leaves out a job's program and environment. */
export function withoutProgram<Spec extends Omit<JobSpec, "name">>({
  image: _image,
  script: _script,
  ...spec
}: Spec) {
  return { ...spec, command: [], env: {}, inputs: [], outputs: [] };
}

/** The digest that a user signs to let a node trigger a schedule; see `delegation.ts`. */
export function grantDigestOf(schedule: string, node: NodeId): string {
  return hash("sha256", `job grant\n${schedule}\n${node}`);
}

export function isStanding({ expiresAtMs }: Pick<JobDefinition, "expiresAtMs">): boolean {
  return expiresAtMs === null;
}

export function hasExpired({ expiresAtMs }: Pick<JobDefinition, "expiresAtMs">, nowMs: number): boolean {
  return expiresAtMs !== null && nowMs > expiresAtMs;
}

/** Whether it is too late for the first attempt at a one-off job. Later attempts may start until the job expires. */
export function hasMissedStart(
  job: Pick<JobDefinition, "expiresAtMs" | "submittedAtMs">,
  startWithinMs: number | undefined,
  nowMs: number,
): boolean {
  const isLate = nowMs - job.submittedAtMs > (startWithinMs ?? Number.POSITIVE_INFINITY);
  return !isStanding(job) && (isLate || hasExpired(job, nowMs));
}

export function runsAnywhere({ spec }: { readonly spec: Pick<JobSpec, "placement"> }): boolean {
  return spec.placement.kind === "anywhere";
}

/** Whether each of the job's nodes follows a schedule by itself, with neither a lock nor custodians. */
export function isTargetedSchedule(job: Pick<JobDefinition, "spec">): boolean {
  return job.spec.schedule !== undefined && !runsAnywhere(job);
}

/** The schedule that a job is, or was triggered from; undefined for any other job. */
export function scheduleNameOf({ copyOf, id, spec }: JobDefinition): string | undefined {
  return spec.schedule === undefined ? copyOf : id;
}

export function lockNameOf({ copyOf, id }: Pick<JobDefinition, "copyOf" | "id">): string {
  return copyOf === undefined ? `jobs/${id}` : `jobs/${copyOf}/${id}`;
}

/** Whether the job's runs get a directory that outlasts them. */
export function hasDirectory(job: JobDefinition): boolean {
  return isStanding(job) || job.copyOf !== undefined || job.isNamed === true;
}
