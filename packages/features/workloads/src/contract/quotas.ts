import { procedure } from "@pi-controller/procedures/contract";
import * as z from "zod";
import { clusterSchema, dnsLabelSchema, scopeSchema, unreachableSchema } from "./names.ts";

const cpu = z
  .string()
  .regex(/^(\d{1,4}(\.\d{1,3})?|\d{1,7}m)$/, "must be cores or millicores, such as 2, 0.5 or 500m")
  .optional();
/** Kubernetes would read `512` as bytes and `512m` as half a byte, which nobody means. */
const bytes = z
  .string()
  .regex(/^\d{1,7}(\.\d{1,3})?[MGT]i?$/, "must be a size with a unit, such as 512Mi or 2Gi")
  .optional();

const quotaSchema = z.object({
  cluster: z.string(),
  namespace: z.string(),
  /** The name of its ResourceQuota. */
  name: z.string(),
  /** False for a quota that was made with other tools, which these procedures do not change. */
  isManaged: z.boolean(),
  /** Amounts are Kubernetes quantities. `used` is null until Kubernetes has counted it. */
  resources: z.array(
    z.object({ name: z.string(), limit: z.string(), used: z.string().nullable(), ratio: z.number() }),
  ),
  /** The defaults for a container that specifies no amount, by resource name. */
  defaults: z.record(z.string(), z.string()),
});
export type Quota = z.infer<typeof quotaSchema>;

const target = z.strictObject({
  cluster: clusterSchema,
  namespace: dnsLabelSchema.describe("A Kubernetes namespace"),
});
const path = "/api/v2/clusters/{cluster}/namespaces/{namespace}/quota";

export const listQuotas = procedure({
  name: "quotas.list",
  summary: "List the resource quotas of namespaces, with their usage",
  input: scopeSchema,
  output: z.object({ items: z.array(quotaSchema), unreachable: unreachableSchema }),
  right: { verb: "list", resource: "quotas" },
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: "/api/v2/quotas" },
});

const amount = z.string().optional();
/** Leaves out the usage, which changes by itself. */
const revisedPart = ({ defaults, resources }: Quota) => [
  defaults,
  resources.map(({ limit, name }) => [name, limit]),
];

export const getQuota = procedure({
  name: "quotas.get",
  summary: "Show the quota of a namespace, with its usage",
  input: target,
  output: quotaSchema.extend({
    cpu: amount,
    memory: amount,
    memoryLimit: amount,
    storage: amount,
    pods: z.int().optional(),
    defaultCpu: amount,
    defaultMemory: amount,
    defaultMemoryLimit: amount,
  }),
  right: listQuotas.right,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path, revisedPart },
});

export const setQuota = procedure({
  name: "quotas.set",
  summary: "Limit the resources of a namespace",
  description:
    "Replaces the namespace's quota. Running pods stay; new ones are refused if they would exceed it.",
  input: target.extend({
    cpu: cpu.describe("Total CPU that pods may request, such as 2 or 500m"),
    memory: bytes.describe("Total memory that pods may request, such as 2Gi"),
    memoryLimit: bytes.describe("Total of the pods' memory limits, which caps what they can use"),
    storage: bytes.describe("Total size of volume claims"),
    pods: z.int().min(0).max(100_000).optional().describe("Number of pods"),
    defaultCpu: cpu.describe("CPU request of a container that has none (default: 50m)"),
    defaultMemory: bytes.describe("Memory request of a container that has none (default: 32Mi)"),
    defaultMemoryLimit: bytes.describe("Memory limit of a container that has none (default: 256Mi)"),
    createNamespace: z.boolean().default(false).describe("Create the namespace if it does not exist"),
  }),
  output: quotaSchema,
  right: { verb: "update", resource: "quotas", name: "cluster" },
  changes: "configuration",
  http: { method: "PUT", path, revisedPart },
});
export type QuotaRequest = z.infer<typeof setQuota.input>;

export const deleteQuota = procedure({
  name: "quotas.delete",
  summary: "Remove the quota of a namespace",
  input: target,
  output: z.null(),
  right: { verb: "delete", resource: "quotas", name: "cluster" },
  changes: "configuration",
  effect: "write",
  http: { method: "DELETE", path },
});
