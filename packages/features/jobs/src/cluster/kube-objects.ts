// Where jobs are stored in a cluster.
import type { Condition, CronJob, KubeJob, KubeObject, KubePod, Metadata } from "@pi-controller/kube/objects";
import { correlationIdSchema, parseJson, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { jobIdSchema, jobSpecSchema } from "../contract/index.ts";

/** Pod Security Admission keeps privileged pods out, whatever is submitted. */
export const NAMESPACE = {
  name: "pi-controller-jobs",
  labels: { "pod-security.kubernetes.io/enforce": "restricted" },
} as const;

export const JOBS_PATH = `/apis/batch/v1/namespaces/${NAMESPACE.name}/jobs`;
export const CRON_JOBS_PATH = `/apis/batch/v1/namespaces/${NAMESPACE.name}/cronjobs`;
export const PODS_PATH = `/api/v1/namespaces/${NAMESPACE.name}/pods`;
export const SECRETS_PATH = `/api/v1/namespaces/${NAMESPACE.name}/secrets`;

/** Labels with the id and name of our job, on all of its objects. */
export const ID_LABEL = "pi-controller.io/job";
export const NAME_LABEL = "pi-controller.io/job-name";
/** On the Job of a one-off job or the CronJob of a schedule, but not on the Jobs that a CronJob creates. */
export const SUBMISSION_ANNOTATION = "pi-controller.io/submission";
/** On a Job or pod that a user has stopped. */
export const CANCELLED_ANNOTATION = "pi-controller.io/cancelled";
/** On a CronJob whose user or node was stolen: `paused`, and `resumed` once a user has decided to keep it. */
export const THEFT_ANNOTATION = "pi-controller.io/after-theft";
/** The name of the only container. */
export const CONTAINER = "job";

/** All that the mesh knows about a job in a cluster. It is stored there and nowhere else. */
export const submissionSchema = z.object({
  id: jobIdSchema,
  spec: jobSpecSchema,
  secretNames: z.array(z.string()),
  submittedBy: z.string(),
  /** The ids of that user, and of the node that they were connected to. Releases up to 0.4.0 did not record them. */
  signer: z.object({ user: z.string(), node: z.string().optional() }).optional(),
  submittedAt: timestampSchema,
  correlationId: correlationIdSchema,
  /** The schedule that this job was triggered from. */
  copyOf: jobIdSchema.optional(),
});
export type Submission = z.infer<typeof submissionSchema>;

/** One of our jobs with its objects. */
export interface StoredJob {
  readonly submission: Submission;
  /** Undefined for a one-off job. */
  readonly cronJob: CronJob | undefined;
  /** The one Job of a one-off job, or a schedule's: those that its CronJob has created, and triggered ones. */
  readonly jobs: readonly KubeJob[];
  readonly pods: readonly KubePod[];
}

/** @returns undefined for an object that is not ours, or that somebody has edited beyond recognition */
export function submissionOf({ annotations }: Metadata): Submission | undefined {
  return submissionSchema.safeParse(parseJson(annotations?.[SUBMISSION_ANNOTATION] ?? "")).data;
}

/** The name of the Job or CronJob, and of its Secret. */
export function objectNameOf({ id, spec }: Pick<Submission, "id" | "spec">): string {
  return spec.schedule === undefined ? `job-${id.toLowerCase()}` : id;
}

export function isOwnedBy(child: KubeObject, owner: KubeObject): boolean {
  return child.metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true;
}

export function isCancelled({ metadata }: KubeObject): boolean {
  return metadata.annotations?.[CANCELLED_ANNOTATION] !== undefined;
}

export function isPausedAfterTheft({ metadata }: KubeObject): boolean {
  return metadata.annotations?.[THEFT_ANNOTATION] === "paused";
}

/** @returns the condition that says how a Job has ended; undefined while it is active */
export function outcomeOf({ status }: KubeJob): Condition | undefined {
  return status?.conditions?.find(
    ({ status, type }) => status === "True" && (type === "Complete" || type === "Failed"),
  );
}
