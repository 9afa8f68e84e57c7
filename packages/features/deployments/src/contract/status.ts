import * as z from "zod";

/** The states of a ClassRuntime. */
export const runtimeStates = ["Pending", "Applying", "Progressing", "Available", "Degraded"] as const;

export const replicaCountsSchema = z.object({ ready: z.int().min(0), desired: z.int().min(0) });

export const scalingViewSchema = z.object({
  function: z.string().max(253),
  decidedAt: z.string().max(40),
  /** Equal if a requirement is broken but replicas cannot be added, or would not help. */
  from: z.int(),
  to: z.int(),
  /** False for a recommendation. */
  isApplied: z.boolean(),
  reason: z.string().max(500),
});

const unitViewSchema = z.object({
  cluster: z.string(),
  /** `Unknown` if the cluster is unreachable or deleted. The other fields are then the last ones reported. */
  state: z.enum([...runtimeStates, "Removing", "Unknown"]),
  /** One word for programs, such as `CrashLoopBackOff`. */
  reason: z.string(),
  message: z.string(),
  /** The revision that the cluster runs; null if none yet. */
  revision: z.int().nullable(),
  functions: z.array(
    replicaCountsSchema.extend({
      name: z.string(),
      /** The Kubernetes name of the node that has the function's volumes. Absent without volumes, or while it has no pod. */
      volumeNode: z.string().optional(),
    }),
  ),
  /** The Kubernetes names of the nodes with its functions' pods, 100 at most. Absent while it has none. */
  nodes: z.array(z.string()).optional(),
  store: replicaCountsSchema.nullable(),
  /** The latest scaling decisions, newest first; absent if there are none. */
  scaling: z.array(scalingViewSchema).optional(),
});
export type UnitView = z.infer<typeof unitViewSchema>;

/** How a deployment is doing in all of its clusters. */
export const deploymentStatusSchema = z.object({
  /** `Available` once every cluster is available, and the latest revision is rolled out or rolled back. */
  state: z.enum([...runtimeStates, "Deleting", "Deleted"]),
  /** The outcome of the latest revision's rollout. */
  rollout: z.enum(["in-progress", "complete", "rolled-back"]),
  /** Whether the outcome is known, so that a client can stop waiting. */
  isSettled: z.boolean(),
  /** The state in a sentence or two. */
  summary: z.string(),
  units: z.array(unitViewSchema),
  /** Where a browser opens its functions; absent if none has a host. */
  urls: z.array(z.string()).optional(),
});
export type DeploymentStatus = z.infer<typeof deploymentStatusSchema>;
