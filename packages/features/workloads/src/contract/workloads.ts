import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { scopeSchema, unreachableSchema } from "./names.ts";

/** Worst first, which is the order of the list. */
export const workloadHealths = [
  "failed",
  "degraded",
  "progressing",
  "healthy",
  "completed",
  "stopped",
] as const;
export type WorkloadHealth = (typeof workloadHealths)[number];

const podSchema = z.object({
  name: z.string(),
  /** As kubectl shows it, such as `Running` or `CrashLoopBackOff`. */
  status: z.string(),
  health: z.enum(workloadHealths),
  /** Why it is not healthy, if that is known. */
  reason: z.string().nullable(),
  /** The node's name in Kubernetes; null until the pod is scheduled. */
  nodeName: z.string().nullable(),
  restarts: z.int(),
  /** Init containers come last. */
  containers: z.array(z.string()),
  createdAt: z.string(),
});
export type Pod = z.infer<typeof podSchema>;

const workloadSchema = z.object({
  cluster: z.string(),
  namespace: z.string(),
  /** `Deployment`, `StatefulSet`, `DaemonSet`, `Job`, the kind of another controller, or `Pod` if there is none. */
  kind: z.string(),
  name: z.string(),
  health: z.enum(workloadHealths),
  /** Why it is not healthy, if that is known. */
  reason: z.string().nullable(),
  /** Pods that are ready; for a Job, those that have succeeded. */
  ready: z.int(),
  desired: z.int(),
  priorityClass: z.string().nullable(),
  pods: z.array(podSchema),
});
export type Workload = z.infer<typeof workloadSchema>;

export const listWorkloads = procedure({
  name: "workloads.list",
  summary: "List the workloads of clusters, with their health and pods",
  description:
    "Unhealthy workloads come first. Up to 1,000 workloads and 1,000 pods are read from each cluster.",
  input: scopeSchema.extend({
    labels: z.string().min(1).max(500).optional().describe("A Kubernetes label selector, such as app=web"),
  }),
  output: z.object({
    items: z.array(workloadSchema),
    /** Whether a cluster has more than can be listed. */
    isTruncated: z.boolean(),
    unreachable: unreachableSchema,
  }),
  right: { verb: "list", resource: "workloads" },
  errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE"],
  http: { method: "GET", path: "/api/v2/workloads" },
});
export type WorkloadQuery = z.infer<typeof listWorkloads.input>;
