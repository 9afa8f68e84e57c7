// The statuses that a cluster's leader publishes in its node document. Other peers read them as untrusted input.
import { defineCollection } from "@pi-controller/document";
import * as z from "zod";
import { replicaCountsSchema, runtimeStates, scalingViewSchema } from "../contract/status.ts";

export const MAX_REASON_LENGTH = 100;
export const MAX_MESSAGE_LENGTH = 500;

const name = z.string().max(63);
const message = z.string().max(MAX_MESSAGE_LENGTH);

const revisionKeySchema = z.object({
  number: z.int().min(1),
  id: z.string().max(64),
  version: z.int().optional(),
});
/** Identifies a revision or a deletion. The number alone does not, because both sides of a partition can use it. */
export type RevisionKey = z.infer<typeof revisionKeySchema>;

const failureSchema = z.object({ revision: revisionKeySchema, cluster: name, message });
/** A revision that failed the health gate in `cluster`. */
export type Failure = z.infer<typeof failureSchema>;

export const progressSchema = z.object({
  /** The revision that the cluster runs; null if none. */
  revision: revisionKeySchema.nullable(),
  /** Whether that revision has passed the health gate here. Later trouble does not reset it. */
  hasPassed: z.boolean(),
  /** Every cluster republishes a failure that it learns of, so that the rollback outlives the cluster that caused it. */
  failure: failureSchema.nullable(),
});
/** One cluster's progress through a deployment's revisions. */
export type Progress = z.infer<typeof progressSchema>;

export const MAX_NODES = 100;

const healthSchema = z.object({
  state: z.enum(runtimeStates),
  reason: z.string().max(MAX_REASON_LENGTH),
  message,
  functions: z
    .array(replicaCountsSchema.extend({ name, volumeNode: z.string().max(253).optional() }))
    .max(100),
  nodes: z.array(z.string().max(253)).max(MAX_NODES).optional(),
  store: replicaCountsSchema.nullable(),
  scaling: z.array(scalingViewSchema).max(100).optional(),
});
/** A summary of a ClassRuntime's status. */
export type Health = z.infer<typeof healthSchema>;

const unitStatusSchema = z.object({ deployment: name, ...progressSchema.shape, ...healthSchema.shape });
export type UnitStatus = z.infer<typeof unitStatusSchema>;

/** By deployment name. */
export const unitStatusesCollection = defineCollection({
  name: "deployment-units",
  backup: { omitted: "derived" },
  schema: unitStatusSchema,
});

/** Each new leader takes a higher term. Among a cluster's servers, only the statuses of the highest term count. */
export const termsCollection = defineCollection({
  name: "deployment-terms",
  backup: { omitted: "derived" },
  schema: z.object({ clusterUid: z.string().max(64), term: z.int().min(1), isLeading: z.boolean() }),
});
export const TERM_ID = "term";

/** The state of one deployment in one cluster, as known to the mesh. */
export interface ClusterReport {
  readonly cluster: string;
  /** False while the cluster has no live leader. Its pods may well be running, but `status` may be out of date. */
  readonly isReachable: boolean;
  readonly status: UnitStatus | undefined;
}

/** Orders entries as the resource store does, oldest first. One from before that store has its number as its version. */
export function compareRevisions(a: RevisionKey, b: RevisionKey): number {
  return isSameRevision(a, b) ? 0 : (a.version ?? a.number) - (b.version ?? b.number);
}

export function isSameRevision(a: RevisionKey | null | undefined, b: RevisionKey): boolean {
  return a?.number === b.number && a.id === b.id;
}

export function keyOf({ number, id, version }: RevisionKey): RevisionKey {
  return { number, id, ...(version !== undefined && { version }) };
}
