import * as z from "zod";

/** The Kubernetes names of the nodes that replicas are restricted to; null if any node of the cluster will do. */
const allowedNodes = z.array(z.string()).nullable();

/** The part of a deployment that runs in one cluster, as one ClassRuntime. */
const unitSchema = z.object({
  cluster: z.string(),
  functions: z.array(
    z.object({
      name: z.string(),
      /** Pinned to a digest if it was uploaded. */
      image: z.string(),
      /** The minimum. Scaling adds more under load, up to `maxReplicas`. */
      replicas: z.int(),
      maxReplicas: z.int(),
      nodes: allowedNodes,
    }),
  ),
  /** Null unless the cluster holds a partition of the objects. */
  store: z
    .object({
      engine: z.enum(["valkey", "etcd"]),
      image: z.string(),
      partitions: z.array(z.int()),
      replicas: z.int(),
      /** The size of each replica's volume. */
      sizeBytes: z.int(),
      nodes: allowedNodes,
    })
    .nullable(),
});
export type Unit = z.infer<typeof unitSchema>;

/** One decision of a plan. */
const calculationSchema = z.object({
  /** Such as `Function echo` or `Store in home`. */
  subject: z.string(),
  replicas: z.int(),
  /** The probability that it works, if the replicas land on the least reliable nodes that they may use. */
  availability: z.number(),
  /** The calculation, explained in sentences. */
  explanation: z.array(z.string()),
});
export type Calculation = z.infer<typeof calculationSchema>;

const planNodeSchema = z.object({
  name: z.string(),
  cluster: z.string(),
  /** The fraction of time that the node is expected to be up. */
  uptime: z.number(),
  /** `assumed` while the node has less than a day of history, and little downtime in it. */
  basis: z.enum(["measured", "assumed"]),
  observedMs: z.int(),
  downMs: z.int(),
});

/** Where a deployment runs, with how many replicas, and why. */
export const planSchema = z.object({
  /** In rollout order. */
  units: z.array(unitSchema),
  /** The lowest availability of any function or store, as a fraction. */
  availability: z.number(),
  /** Why these clusters were chosen. */
  summary: z.string(),
  calculations: z.array(calculationSchema),
  /** The least reliable nodes of each cluster, on which the calculations are based. */
  nodes: z.array(planNodeSchema),
  warnings: z.array(z.string()),
  /** Why it cannot be deployed, and what would help. Empty if it can. */
  obstacles: z.array(z.string()),
});
export type Plan = z.infer<typeof planSchema>;
