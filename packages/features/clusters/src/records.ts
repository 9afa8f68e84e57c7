import { defineCollection } from "@pi-controller/document";
import { k3sVersionSchema } from "@pi-controller/hosts/contract";
import { nodeIdSchema, nodeNameSchema, timestampSchema, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterIdSchema, clusterNetworkSchema, clusterRoleSchema } from "./contract/index.ts";
import { k3sComponents } from "./contract/k3s-schemas.ts";

/** Identifies a cluster permanently. A later cluster with the same id has a different `uid`. */
export const clusterKeySchema = z.object({ id: clusterIdSchema, uid: ulidSchema });
export type ClusterKey = z.infer<typeof clusterKeySchema>;

/** A cluster's desired state: key `clusters/<id>` of the mesh document. Each node records its own membership. */
export const clusterRecordSchema = z.object({
  ...clusterKeySchema.shape,
  description: z.string().max(500),
  /** The K3s version. An upgrade changes it once all nodes have the new one. */
  version: k3sVersionSchema,
  datastore: z.enum(["sqlite", "etcd"]),
  network: clusterNetworkSchema,
  disable: z.array(z.enum(k3sComponents)),
  createdAt: timestampSchema,
  createdBy: z.string(),
});
export type ClusterRecord = z.infer<typeof clusterRecordSchema>;

/** The settings that must be the same on all servers of a cluster. */
export const clusterSettingsSchema = clusterRecordSchema.pick({ network: true, disable: true });

export const clustersCollection = defineCollection({ name: "clusters", schema: clusterRecordSchema });

/**
 * The cluster that a node is in: key `kube-node/<id>` of its own document. Only its own peer writes it, so a node is in at most one
 * cluster, whatever others believe.
 */
const kubeNodeRecordSchema = z.object({
  node: nodeIdSchema,
  cluster: clusterKeySchema,
  kubeName: nodeNameSchema,
  role: clusterRoleSchema,
  reason: z.string().max(300),
  /** The address at which other nodes reach it; null until K3s is configured. */
  address: z.string().nullable(),
  /** `joining` until Kubernetes first reports the node as ready. */
  state: z.enum(["joining", "member"]),
  simulated: z.boolean(),
  /** Identifies the cluster's data as this server first found it. See `identityOf`. */
  dataIdentity: z.string().max(64).nullable(),
  /** Names and addresses in the certificate of its API; none for agents. */
  tlsNames: z.array(z.string().max(253)).max(64),
  /**
   * The operation that added the node; it distinguishes this membership from a later one. Earlier releases did not store
   * it.
   */
  addedBy: z.string().max(64).optional(),
  /** Whether that operation has rebooted the node to enable the memory cgroup. */
  hasRebooted: z.boolean().optional(),
});
export type KubeNodeRecord = z.infer<typeof kubeNodeRecordSchema>;

export const kubeNodesCollection = defineCollection({ name: "kube-node", schema: kubeNodeRecordSchema });

/** The health of a node's machine, written when it changes: key `kube-health/<id>` of its own document. */
const kubeHealthRecordSchema = z.object({
  node: nodeIdSchema,
  version: z.string().nullable(),
  certificateExpiresAt: timestampSchema.nullable(),
  drift: z.array(z.string().max(300)).max(20),
});
export type KubeHealthRecord = z.infer<typeof kubeHealthRecordSchema>;

export const kubeHealthCollection = defineCollection({ name: "kube-health", schema: kubeHealthRecordSchema });
