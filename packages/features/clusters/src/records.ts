import { defineCollection } from "@pi-controller/document";
import { k3sComponents, k3sVersionSchema } from "@pi-controller/hosts/contract";
import { nodeIdSchema, nodeNameSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterIdSchema, clusterNetworkSchema, clusterRoleSchema } from "./contract/index.ts";

/** Names one cluster for ever: another one that gets its id later has another `uid`. */
export const clusterKeySchema = z.object({ id: clusterIdSchema, uid: ulidSchema });
export type ClusterKey = z.infer<typeof clusterKeySchema>;

/** What a cluster is meant to be: key `clusters/<id>` of the mesh document. Which nodes it has is theirs to say. */
export const clusterRecordSchema = z.object({
  ...clusterKeySchema.shape,
  description: z.string().max(500),
  /** Of K3s; that of an upgrade when all nodes have it. */
  version: k3sVersionSchema,
  datastore: z.enum(["sqlite", "etcd"]),
  network: clusterNetworkSchema,
  disable: z.array(z.enum(k3sComponents)),
  createdAt: timestampSchema,
  createdBy: z.string(),
});
export type ClusterRecord = z.infer<typeof clusterRecordSchema>;

/** What all servers of a cluster have to agree on. */
export const clusterSettingsSchema = clusterRecordSchema.pick({ network: true, disable: true });

export const clustersCollection = defineCollection({ name: "clusters", schema: clusterRecordSchema });

/**
 * The cluster that a node is in: key `kube-node/<id>` of its own document, written by its peer alone. So a node is in one
 * cluster at most, whatever others believe.
 */
const kubeNodeRecordSchema = z.object({
  node: nodeIdSchema,
  cluster: clusterKeySchema,
  kubeName: nodeNameSchema,
  role: clusterRoleSchema,
  reason: z.string().max(300),
  /** By which the other nodes reach it; null until K3s is configured. */
  address: z.string().nullable(),
  /** `joining` until Kubernetes has called the node ready for the first time. */
  state: z.enum(["joining", "member"]),
  simulated: z.boolean(),
  /** Of the cluster's data, as a server has found it first: see `identityOf`. */
  dataIdentity: z.string().max(64).nullable(),
  /** Names and addresses in the certificate of its API; none for agents. */
  tlsNames: z.array(z.string().max(253)).max(64),
  /** The operation that added the node; it tells this membership from a later one. Earlier releases did not store it. */
  addedBy: z.string().max(64).optional(),
  /** Whether that operation has rebooted the node to enable the memory cgroup. */
  hasRebooted: z.boolean().optional(),
});
export type KubeNodeRecord = z.infer<typeof kubeNodeRecordSchema>;

export const kubeNodesCollection = defineCollection({ name: "kube-node", schema: kubeNodeRecordSchema });

/** What the peer of a kube node finds on its machine: key `kube-health/<id>` of its own document, when it changes. */
const kubeHealthRecordSchema = z.object({
  node: nodeIdSchema,
  version: z.string().nullable(),
  certificateExpiresAt: timestampSchema.nullable(),
  drift: z.array(z.string().max(300)).max(20),
});
export type KubeHealthRecord = z.infer<typeof kubeHealthRecordSchema>;

export const kubeHealthCollection = defineCollection({ name: "kube-health", schema: kubeHealthRecordSchema });
