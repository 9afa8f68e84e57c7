import { procedure } from "@pi-controller/procedures/contract";
import { namespaceSchema, nodeIdSchema, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/** Objects beyond this limit are counted, but not listed. */
export const MOST_CLUSTER_PINS = 1_000;

export const clusterPinSchema = z.object({
  /** The Kubernetes kind, such as `GPIOPin`, or `ResourceClaim` for a pod's claim. */
  kind: z.string(),
  namespace: z.string(),
  name: z.string(),
  /** Such as `GPIO17` or `i2c-1:0x48`. Empty while a pod waits for any matching pin. */
  resources: z.array(z.string()),
  /** The pin's node, by mesh id and by Kubernetes name; null until one is assigned. */
  node: nodeIdSchema.nullable(),
  kubeName: z.string().nullable(),
  /**
   * `ready`: holds its pin, which follows the spec. `not-ready`: holds its pin, but has a problem. `pending`: has no pin yet.
   * `releasing`: was deleted, but its pin is not free yet. `unknown`: the pin's node does not answer.
   */
  state: z.enum(["ready", "not-ready", "pending", "releasing", "unknown"]),
  /** When it entered this state. */
  since: timestampSchema,
  /** Why it is not ready. */
  message: z.string().nullable(),
  /** The pods that use it, all in its namespace. */
  pods: z.array(z.string()),
});
export type ClusterPin = z.infer<typeof clusterPinSchema>;

export const clusterPinQuotaSchema = z.object({
  namespace: z.string(),
  name: z.string(),
  /** In Kubernetes' notation, such as `gpiopins` 10 or `power-budget` 2W. */
  limits: z.array(z.object({ resource: z.string(), hard: z.string(), used: z.string().nullable() })),
});
export type ClusterPinQuota = z.infer<typeof clusterPinQuotaSchema>;

export const clusterPinsSchema = z.object({
  /** Objects that need attention come first, then the rest by namespace and name. */
  items: z.array(clusterPinSchema).max(MOST_CLUSTER_PINS),
  /** The number of objects, including those that are not listed. */
  total: z.int(),
  quotas: z.array(clusterPinQuotaSchema).max(MOST_CLUSTER_PINS),
});
export type ClusterPins = z.infer<typeof clusterPinsSchema>;

export const clusterPinsInputSchema = z.strictObject({
  /** The cluster's id. */
  id: z.string().min(1).max(40),
  namespace: namespaceSchema.optional().describe("Only objects in this namespace"),
});

/** The right to see a cluster does not cover its pins. As elsewhere in the mesh, each namespace needs its own right. */
export const listClusterPinsRight = {
  verb: "list",
  resource: "gpio",
  namespace: { any: true, field: "namespace" },
} as const;

export const listClusterPins = procedure({
  name: "clusters.pins",
  summary: "List the pins that a cluster's workloads hold or have requested",
  description:
    "Asks a server of the cluster for its GPIOPins, PWMControllers, I2CDevices, SPIDevices, pod claims and GPIOQuotas. Only " +
    "namespaces in which you may list gpio are included.",
  input: clusterPinsInputSchema,
  output: clusterPinsSchema,
  right: listClusterPinsRight,
  errors: ["NOT_FOUND"],
  http: { method: "GET", path: "/api/v2/clusters/{id}/pins" },
});
