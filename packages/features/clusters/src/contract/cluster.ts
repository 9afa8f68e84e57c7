import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { operationIdSchema, operationViewSchema } from "@pi-controller/operations/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, nodeNameSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import {
  flannelBackends,
  interfaceNameSchema,
  k3sComponents,
  k3sVolumeSchema,
  kubeNameSchema,
} from "./k3s-schemas.ts";

/** Identifies a cluster in URLs and in its kubeconfig. */
export const clusterIdSchema = z
  .string()
  .regex(
    /^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$/,
    "must be 1 to 40 lower-case letters, digits and hyphens, starting with a letter and not ending with a hyphen",
  );

/** Names follow the same rules as those of clusters. */
export const templateNameSchema = clusterIdSchema;

export const clusterRoles = ["server", "agent"] as const;
export const clusterRoleSchema = z.enum(clusterRoles);
export type ClusterRole = z.infer<typeof clusterRoleSchema>;

/** A node to add to a cluster. If the role is omitted, the plan chooses it. */
export const clusterNodeRequestSchema = z.strictObject({
  node: nodeIdSchema,
  role: clusterRoleSchema.optional(),
  interface: interfaceNameSchema
    .optional()
    .describe("Its network interface, if that differs from the cluster's"),
});
export type ClusterNodeRequest = z.infer<typeof clusterNodeRequestSchema>;

/** The network settings, which all servers share. They cannot be changed later. */
export const clusterNetworkSchema = z.strictObject({
  podCidr: z.cidrv4().default("10.42.0.0/16"),
  serviceCidr: z.cidrv4().default("10.43.0.0/16"),
  flannelBackend: z
    .enum(flannelBackends)
    .default("vxlan")
    .describe("How pod traffic travels between nodes; with none, you install a network of your own"),
});

const networkRequestSchema = clusterNetworkSchema.extend({
  podCidr: z
    .cidrv4()
    .optional()
    .describe("Address range for pods (default: 10.42.0.0/16, or another range if that is in use)"),
  serviceCidr: z
    .cidrv4()
    .optional()
    .describe("Address range for services (default: 10.43.0.0/16, or another range if that is in use)"),
});

const descriptionSchema = z.string().trim().max(500).describe("Free text about the cluster");

const nodes = z
  .array(clusterNodeRequestSchema)
  .min(1, "must have at least one node")
  .max(200)
  .describe("The nodes, each optionally with role=server or role=agent, and interface=NAME");
const dryRun = z.boolean().default(false).describe("Only return the plan");
const deleteVolumes = z
  .boolean()
  .optional()
  .describe("Also delete the files in volumes, which otherwise stay on their nodes");

export const clusterCreationSchema = z.strictObject({
  id: clusterIdSchema.describe("Name of the new cluster"),
  description: descriptionSchema.default(""),
  nodes,
  version: k3sVersionSchema
    .optional()
    .describe("K3s version, such as v1.37.2+k3s1 (default: the newest available)"),
  interface: interfaceNameSchema
    .optional()
    .describe("Network interface between the nodes, such as eth0 (default: that of the default route)"),
  network: networkRequestSchema.prefault({}),
  disable: z
    .array(z.enum(k3sComponents))
    .max(k3sComponents.length)
    .default([])
    .describe("Built-in components of K3s to leave out"),
  template: templateNameSchema
    .optional()
    .describe("Template with K3s settings, registries and manifests, such as small-pi"),
  virtualAddress: z
    .ipv4("must be an address such as 192.168.1.50")
    .optional()
    .describe(
      "A free address for the mesh, through which kubectl survives the loss of a server. The servers install keepalived",
    ),
  dryRun,
});
export type ClusterCreation = z.infer<typeof clusterCreationSchema>;

/** A result of checking a node before any change. */
export const nodeFindingSchema = z.object({
  /** `repair`: the operation fixes it. `warning`: the cluster will work, but not well. `problem`: the user has to fix it first. */
  kind: z.enum(["repair", "warning", "problem"]),
  message: z.string().max(300),
  /** Advice for the user. */
  advice: z.string().max(500).nullable(),
});
export type NodeFinding = z.infer<typeof nodeFindingSchema>;

/** A node as a member of a Kubernetes cluster. */
export const clusterNodeViewSchema = z.object({
  node: nodeIdSchema,
  name: nodeNameSchema,
  /** Its name in Kubernetes. It differs from `name` if two nodes share a name, or the node was renamed or adopted. */
  kubeName: nodeNameSchema,
  /** Its whole name in Kubernetes, if that has dots, as it may in an adopted cluster. `kubeName` is then the first part. */
  fullKubeName: kubeNameSchema.optional(),
  role: clusterRoleSchema,
  /** Why the plan gave it this role. */
  reason: z.string().max(300),
  /** `joining` and `leaving` while an operation changes it; `unknown` if no server has answered recently, or Kubernetes has not noticed that it is down. */
  state: z.enum(["joining", "ready", "not-ready", "cordoned", "leaving", "unknown"]),
  /** The K3s version that runs on the node. */
  version: z.string().nullable(),
  /** When the first of its certificates expires. */
  certificateExpiresAt: timestampSchema.nullable(),
  /** The ways in which the machine differs from what the cluster needs. */
  drift: z.array(z.string().max(300)),
  simulated: z.boolean(),
});
export type ClusterNodeView = z.infer<typeof clusterNodeViewSchema>;

const byteUsageSchema = z.object({ totalBytes: z.number(), usedBytes: z.number() });

/** The resources of a cluster's online nodes. Usage includes programs outside Kubernetes. */
export const clusterUsageSchema = z.object({
  /** How many nodes are counted. */
  nodes: z.int(),
  cpu: z.object({ totalCores: z.number(), usedCores: z.number() }),
  memory: byteUsageSchema,
  /** The disks with K3s' data. */
  storage: byteUsageSchema,
});
export type ClusterUsage = z.infer<typeof clusterUsageSchema>;

/** A Kubernetes cluster and its state. */
export const clusterViewSchema = z.object({
  id: clusterIdSchema,
  description: z.string(),
  state: z.enum(["creating", "ready", "degraded", "unreachable", "changing", "deleting", "failed"]),
  /** The state in one sentence. */
  summary: z.string(),
  version: k3sVersionSchema,
  /** An external datastore counts as `etcd`, whose API it has. */
  datastore: z.enum(["sqlite", "etcd"]),
  network: clusterNetworkSchema,
  /** The network interface between its nodes; absent if they use that of their default route. */
  interface: z.string().optional(),
  /** Its template may leave out more. */
  disable: z.array(z.enum(k3sComponents)),
  /** Absent if it has none. */
  template: z.object({ name: templateNameSchema, revision: z.string() }).optional(),
  /** The URLs of its API, best first, such as `https://pi-a.local:6443`. */
  apiUrls: z.array(z.url()),
  nodes: z.array(clusterNodeViewSchema),
  /** Whether only a recovery brings it back, unless servers that are down return. */
  needsRecovery: z.boolean(),
  /** The names of other nodes that Kubernetes lists. Absent if there are none. */
  unknownNodes: z.array(z.string()).optional(),
  /** Present if somebody else installed its K3s. Pi-Controller then refuses all changes of K3s itself. */
  adoption: z
    .object({
      /** If so, Pi-Controller cannot back the cluster up. */
      hasExternalDatastore: z.boolean(),
      /** The machines of the cluster that are not in the mesh. */
      nodesWithoutPeer: z.array(
        clusterNodeViewSchema.pick({ state: true, version: true }).extend({ kubeName: kubeNameSchema }),
      ),
    })
    .optional(),
  createdAt: timestampSchema,
  createdBy: z.string(),
  /** When one of its servers was last asked; null if never. */
  asOf: timestampSchema.nullable(),
  /** The operation that is changing the cluster, if any. */
  operation: operationIdSchema.nullable(),
  /** Absent while none of its nodes has been measured. */
  usage: clusterUsageSchema.optional(),
});
export type ClusterView = z.infer<typeof clusterViewSchema>;

export const clusterListSchema = z.object({ items: z.array(clusterViewSchema) });

/** The plan for one node. */
export const plannedNodeSchema = clusterNodeViewSchema
  .pick({ node: true, name: true, kubeName: true, fullKubeName: true, role: true, reason: true })
  .extend({
    findings: z.array(nodeFindingSchema),
    /** The network interface that the user chose for it, if any. */
    interface: z.string().optional(),
    /** Its interfaces with an IPv4 address. Absent in the plan of an adoption, which chooses no network. */
    networks: z
      .array(
        z.object({
          interface: z.string(),
          address: z.string(),
          isWireless: z.boolean(),
          isUsed: z.boolean(),
        }),
      )
      .optional(),
  });
export type PlannedNode = z.infer<typeof plannedNodeSchema>;

/** A volume on a node from which a change removes K3s. */
export const plannedVolumeSchema = k3sVolumeSchema.extend({
  node: nodeIdSchema,
  nodeName: z.string(),
  /** Its PersistentVolumeClaim, as `namespace/name`; null if it cannot be derived from the folder's name. */
  claim: z.string().nullable(),
  /** Whether its files are kept or deleted. */
  action: z.enum(["keep", "delete"]),
});
export type PlannedVolume = z.infer<typeof plannedVolumeSchema>;

/** The response to every change of a cluster. In a dry run, the operation's state is `planned`. */
export const clusterChangeSchema = z.object({
  cluster: clusterIdSchema,
  version: k3sVersionSchema,
  datastore: clusterViewSchema.shape.datastore,
  /** The role of each node, which the user can review in a dry run. */
  nodes: z.array(plannedNodeSchema),
  volumes: z.array(plannedVolumeSchema),
  /** Whether the plan can run. Only a dry run returns false; a real request fails instead. */
  canStart: z.boolean(),
  operation: operationViewSchema,
});
export type ClusterChange = z.infer<typeof clusterChangeSchema>;

const id = clusterIdSchema;
export const clusterIdInputSchema = z.strictObject({ id });
export const clusterDeletionSchema = z.strictObject({ id, deleteVolumes, dryRun });
export const clusterRestoreSchema = z.strictObject({
  id,
  nodes,
  backup: ulidSchema.optional().describe("Id of the cluster backup (default: the newest)"),
  kitKey: z
    .string()
    .min(1, "enter the key")
    .max(20_000)
    .describe("The key from the emergency kit, or your password if the backup was made without a kit"),
  dryRun,
});
export type ClusterRestore = z.infer<typeof clusterRestoreSchema>;
export const clusterUpgradeSchema = z.strictObject({
  id,
  version: k3sVersionSchema.describe("K3s version, such as v1.37.2+k3s1"),
  dryRun,
});
export const clusterNodeAdditionSchema = z.strictObject({ id, nodes, dryRun });
export const clusterNodeRemovalSchema = z.strictObject({
  id,
  node: nodeIdSchema,
  drainTimeoutMs: z
    .int()
    .min(0)
    .max(3_600_000)
    .default(300_000)
    .describe("How long to wait for the node's pods to move"),
  deleteVolumes,
  dryRun,
});
export const clusterUpdateSchema = z.strictObject({ id, description: descriptionSchema });
export const clusterNodeListSchema = z.object({ items: z.array(clusterNodeViewSchema) });
export const clusterKubeconfigInputSchema = z.strictObject({
  id,
  via: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe("The name or address by which you reach a node; the kubeconfig uses the same kind of address"),
  failover: z
    .boolean()
    .optional()
    .describe(
      "Reach several servers through a node that picks a live one. Python's client cannot use such a file",
    ),
});

const clusters = "/api/v2/clusters";

export const listClusters = procedure({
  name: "clusters.list",
  summary: "List clusters",
  input: z.strictObject({}),
  output: clusterListSchema,
  right: { verb: "list", resource: "clusters" },
  http: { method: "GET", path: clusters, fromOtherNodes: true },
});

export const getCluster = procedure({
  name: "clusters.get",
  summary: "Show a cluster",
  input: clusterIdInputSchema,
  output: clusterViewSchema,
  right: { verb: "get", resource: "clusters", name: "id" },
  http: {
    method: "GET",
    path: `${clusters}/{id}`,
    revisedPart: ({ createdAt, description }) => [createdAt, description],
  },
});

export const createCluster = procedure({
  name: "clusters.create",
  summary: "Create a Kubernetes cluster",
  description: "Returns the operation that creates it. With `dryRun`, only returns the plan.",
  input: clusterCreationSchema,
  output: clusterChangeSchema,
  right: { verb: "create", resource: "clusters" },
  changes: "configuration",
  http: { method: "POST", path: clusters, status: 202 },
});

export const restoreCluster = procedure({
  name: "clusters.restore",
  summary: "Restore a cluster from a backup",
  description:
    "Restores the cluster on the nodes that you choose. If it still exists, it is removed from its current nodes, and all " +
    "changes since the backup are lost. Volumes stay on their nodes. Returns the operation; with `dryRun`, only the plan.",
  input: clusterRestoreSchema,
  output: clusterChangeSchema,
  right: { verb: "create", resource: "clusters" },
  changes: "configuration",
  effect: "destructive",
  http: { method: "POST", path: `${clusters}/{id}/restore`, status: 202 },
});

export const updateCluster = procedure({
  name: "clusters.update",
  summary: "Change a cluster's description",
  input: clusterUpdateSchema,
  output: clusterViewSchema,
  right: { verb: "update", resource: "clusters", name: "id" },
  changes: "configuration",
  http: {
    method: "PUT",
    path: `${clusters}/{id}`,
    revisedPart: ({ createdAt, description }) => [createdAt, description],
  },
});

export const listClusterNodes = procedure({
  name: "clusters.list-nodes",
  summary: "List the nodes of a cluster",
  input: clusterIdInputSchema,
  output: clusterNodeListSchema,
  right: { verb: "get", resource: "clusters", name: "id" },
  http: { method: "GET", path: `${clusters}/{id}/nodes` },
});

export const deleteCluster = procedure({
  name: "clusters.delete",
  summary: "Remove Kubernetes from all nodes of a cluster",
  input: clusterDeletionSchema,
  output: clusterChangeSchema,
  right: { verb: "delete", resource: "clusters", name: "id" },
  changes: "configuration",
  http: { method: "DELETE", path: `${clusters}/{id}`, status: 202 },
});

export const upgradeCluster = procedure({
  name: "clusters.upgrade",
  summary: "Upgrade a cluster to another version of K3s",
  input: clusterUpgradeSchema,
  output: clusterChangeSchema,
  right: { verb: "update", resource: "clusters", name: "id" },
  changes: "configuration",
  http: { method: "POST", path: `${clusters}/{id}/upgrade`, status: 202 },
});

export const addClusterNodes = procedure({
  name: "clusters.add-nodes",
  summary: "Add nodes to a cluster",
  input: clusterNodeAdditionSchema,
  output: clusterChangeSchema,
  right: { verb: "update", resource: "clusters", name: "id" },
  changes: "configuration",
  http: { method: "POST", path: `${clusters}/{id}/nodes`, status: 202 },
});

export const removeClusterNode = procedure({
  name: "clusters.remove-node",
  summary: "Remove a node from a cluster",
  input: clusterNodeRemovalSchema,
  output: clusterChangeSchema,
  right: { verb: "update", resource: "clusters", name: "id" },
  changes: "configuration",
  effect: "destructive",
  http: { method: "DELETE", path: `${clusters}/{id}/nodes/{node}`, status: 202 },
});

/** The warning at the top of a kubeconfig that depends on one of several servers. */
export function kubeconfigWarning(kubeconfig: string): string | undefined {
  return /^# (Warning: .*)/.exec(kubeconfig)?.[1];
}

export const clusterKubeconfig = procedure({
  name: "clusters.kubeconfig",
  summary: "Get the admin kubeconfig of a cluster",
  description: "Fetched from a server of the cluster, and not stored anywhere.",
  input: clusterKubeconfigInputSchema,
  output: z.string(),
  right: { verb: "get", resource: "kubeconfigs", name: "id" },
  isSecret: true,
  http: { method: "GET", path: `${clusters}/{id}/kubeconfig`, mediaType: "application/yaml" },
});
