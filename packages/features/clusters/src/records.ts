import { defineCollection, type ReadonlyDocument } from "@pi-controller/document";
import { sealedDataSchema } from "@pi-controller/feature/secrets";
import { hostFactsSchema, k3sVersionSchema } from "@pi-controller/hosts/contract";
import { peerMethod } from "@pi-controller/mesh";
import type { Unsubscribe } from "@pi-controller/runtime";
import {
  nodeIdSchema,
  nodeNameSchema,
  sha256Schema,
  timestampSchema,
  ulidSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import {
  clusterIdSchema,
  clusterNetworkSchema,
  clusterRoleSchema,
  templateNameSchema,
} from "./contract/index.ts";
import {
  foreignK3sSchema,
  interfaceNameSchema,
  k3sComponents,
  kubeNameSchema,
} from "./contract/k3s-schemas.ts";
import { storedAddedBySchema } from "./migrations/added-by.ts";

/** Identifies a cluster permanently. A later cluster with the same id has a different `uid`. */
export const clusterKeySchema = z.object({ id: clusterIdSchema, uid: ulidSchema });
export type ClusterKey = z.infer<typeof clusterKeySchema>;

/** The contents of one revision, compressed and in base64. */
export const packedRevisionSchema = z.object({ salt: z.string().max(64), packed: z.string() });
export type PackedRevision = z.infer<typeof packedRevisionSchema>;

export const MAX_TEMPLATE_MESSAGE_BYTES = 5 * 1024 ** 2;
/** The question by which a running step asks a holder for its template. */
export const TEMPLATE_QUESTION = "clusters.template-contents";

/** A template in a backup. */
export const savedTemplateSchema = z.object({
  name: templateNameSchema,
  description: z.string(),
  /** Without its secrets. */
  packed: z.string(),
  /** The whole revision, if it has secrets. */
  sealed: sealedDataSchema.extend({ revision: sha256Schema }).optional(),
});
export type SavedTemplate = z.infer<typeof savedTemplateSchema>;

/** Identifies the exact contents of a template. */
export const templateReferenceSchema = z.object({ name: templateNameSchema, revision: sha256Schema });
export type TemplateReference = z.infer<typeof templateReferenceSchema>;

/** Fetches a revision for a backup: packed, and without its secrets. */
export const redactedTemplateMethod = peerMethod({
  name: "clusters.redacted-template",
  input: templateReferenceSchema,
  output: z.string().nullable(),
  maxRequestBytes: 512,
  maxResponseBytes: MAX_TEMPLATE_MESSAGE_BYTES,
});

/** Fetches the current revision for a backup, encrypted with a key that follows from its salt. Null if it has no secrets. */
export const sealedTemplateMethod = peerMethod({
  name: "clusters.sealed-template",
  input: templateReferenceSchema,
  output: sealedDataSchema.nullable(),
  maxRequestBytes: 512,
  maxResponseBytes: MAX_TEMPLATE_MESSAGE_BYTES,
});

export function referenceTo({ name, revision }: TemplateReference): TemplateReference {
  return { name, revision };
}

/** A cluster's template, with what must be known about it even without its contents. */
export const clusterTemplateSchema = templateReferenceSchema.extend({
  /** The components that it leaves out. */
  disable: z.array(z.string()),
  /** Its settings that cannot change, by role and key, such as `server.cluster-domain`. */
  fixed: z.record(z.string(), z.string()),
});
export type ClusterTemplate = z.infer<typeof clusterTemplateSchema>;

/** A cluster's desired state: key `clusters/<id>` of the mesh document. Each node records its own membership. */
export const clusterRecordSchema = z.object({
  ...clusterKeySchema.shape,
  description: z.string().max(500),
  /** The K3s version. An upgrade changes it once all nodes have the new one. */
  version: k3sVersionSchema,
  datastore: z.enum(["sqlite", "etcd"]),
  network: clusterNetworkSchema,
  /** The network interface for nodes that name none. */
  interface: interfaceNameSchema.optional(),
  disable: z.array(z.enum(k3sComponents)),
  /** A rollout changes it once all running nodes have the new one. */
  template: clusterTemplateSchema.optional(),
  createdAt: timestampSchema,
  createdBy: z.string(),
});

/** A node as Kubernetes lists it. */
export const listedNodeSchema = z.object({
  kubeName: kubeNameSchema,
  role: clusterRoleSchema,
  /** Its internal IPv4 address. */
  address: z.string().nullable(),
  /** Also its IPv6 and external addresses, which the pod network may use. */
  addresses: z.array(z.string()),
  isReady: z.boolean(),
});
export type ListedNode = z.infer<typeof listedNodeSchema>;

export const adoptionSchema = foreignK3sSchema.pick({ specialSettings: true }).extend({
  /** The SHA-256 of the cluster's server CA. */
  authority: sha256Schema,
  /** If so, `datastore` is `etcd`, and the cluster is not backed up. */
  hasExternalDatastore: z.boolean(),
  /** Those of a dual-stack cluster, which its upkeep records. */
  ipv6Ranges: foreignK3sSchema.shape.ipv6Ranges.optional(),
  /** The objects with our names that existed before the adoption. They are never deleted. */
  foundUids: z.array(z.string().max(64)),
  /** All its nodes, as last seen. Members are included, since one that leaves the mesh stays in the cluster. */
  nodes: z.array(listedNodeSchema),
});

/** A cluster that somebody else has installed: key `adopted-clusters/<id>` of the mesh document. It only records what was found. */
export const adoptedClusterSchema = clusterRecordSchema.extend({ adopted: adoptionSchema });
export type AdoptedCluster = z.infer<typeof adoptedClusterSchema>;

/** A cluster that the mesh has created or adopted. */
export type ClusterRecord = z.infer<typeof clusterRecordSchema> & Partial<Pick<AdoptedCluster, "adopted">>;

/** The components of K3s that a cluster or its template leaves out. */
export function disabledIn({
  disable,
  template,
}: Pick<ClusterRecord, "disable" | "template">): readonly string[] {
  return [...disable, ...(template?.disable ?? [])];
}

/** The settings that must be the same on all servers of a cluster. */
export const clusterSettingsSchema = clusterRecordSchema.pick({ network: true, disable: true });

export const clustersCollection = defineCollection({
  name: "clusters",
  backup: { part: "clusters" },
  schema: clusterRecordSchema,
});

/** Adopted clusters and their nodes have collections of their own, so that no code for created ones changes their K3s. */
export const adoptedClustersCollection = defineCollection({
  name: "adopted-clusters",
  backup: { omitted: "separate-backup" },
  schema: adoptedClusterSchema,
});

/** Enough for about a thousand bindings, and below the limit of a record. */
export const MAX_PACKED_BINDINGS_LENGTH = 60_000;

/** The Wirings and PinBindings of a detached cluster: key `saved-pin-bindings/<identity>` of the mesh document. */
export const savedBindingsCollection = defineCollection({
  name: "saved-pin-bindings",
  backup: { omitted: "separate-backup" },
  schema: z.object({
    /** See `identityOf`. */
    identity: z.string().max(64),
    savedAt: timestampSchema,
    /** The objects as JSON, compressed, and in base64. */
    packed: z.string().max(MAX_PACKED_BINDINGS_LENGTH),
  }),
});

/** @param key without a `uid`, a created cluster wins over an adopted one of the same name */
export function findCluster(
  mesh: ReadonlyDocument,
  { id, uid }: { readonly id: string; readonly uid?: string },
): ClusterRecord | undefined {
  const records = [
    mesh.collection(clustersCollection).get(id),
    mesh.collection(adoptedClustersCollection).get(id),
  ];
  return records.find((record) => record !== undefined && record.uid === (uid ?? record.uid));
}

/** Calls back when a cluster has been created, adopted, changed or deleted. */
export function observeClusters(mesh: ReadonlyDocument, listener: () => void): Unsubscribe {
  return both(
    mesh.collection(clustersCollection).observe(listener),
    mesh.collection(adoptedClustersCollection).observe(listener),
  );
}

function both(first: Unsubscribe, second: Unsubscribe): Unsubscribe {
  return () => {
    first();
    second();
  };
}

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
  /** The network interface that the user chose. See `nodeAddress`. */
  interface: interfaceNameSchema.optional(),
  /** The disk of K3s' data, measured before K3s put load on it. `bytes` is the board's figure, which reveals a replacement. */
  dataDisk: hostFactsSchema.shape.disk
    .pick({ type: true, syncMs: true })
    .extend({ bytes: z.int().nullable() })
    .optional(),
  /** `joining` until Kubernetes first reports the node as ready. */
  state: z.enum(["joining", "member"]),
  simulated: z.boolean(),
  /** Identifies the cluster's data as this server first found it. See `identityOf`. */
  dataIdentity: z.string().max(64).nullable(),
  /** Names and addresses in the certificate of its API; none for agents. */
  tlsNames: z.array(z.string().max(253)).max(64),
  /** The operation that added the node; it distinguishes this membership from a later one. Null if unknown. */
  addedBy: storedAddedBySchema,
  /** Whether that operation has rebooted the node to enable the memory cgroup. */
  hasRebooted: z.boolean().optional(),
  /** Whether this server is in the middle of a token rotation, so that its token may not open the data. */
  isRotatingTokens: z.boolean().optional(),
  /** Set while a recovery has this server out of service; `reset` once it is etcd's only member. */
  recovery: z.enum(["held", "reset"]).optional(),
  /** The template whose files the node has. */
  template: templateReferenceSchema.optional(),
  /** The operation that last wrote those files. Only that one may undo it. */
  templateWrittenBy: z.string().max(64).optional(),
});

/** The same for a node of an adopted cluster: key `adopted-kube-node/<id>` of its own document. */
export const adoptedNodeSchema = kubeNodeRecordSchema.extend({
  kubeName: kubeNameSchema,
  adopted: foreignK3sSchema.pick({ unit: true, apiPort: true, datastore: true }),
});

export type KubeNodeRecord = z.infer<typeof kubeNodeRecordSchema> &
  Partial<Pick<z.infer<typeof adoptedNodeSchema>, "adopted">>;

export const kubeNodesCollection = defineCollection({
  name: "kube-node",
  backup: { omitted: "separate-backup" },
  schema: kubeNodeRecordSchema,
});

export const adoptedNodesCollection = defineCollection({
  name: "adopted-kube-node",
  backup: { omitted: "separate-backup" },
  schema: adoptedNodeSchema,
});

/** @param document the node's own */
export function findKubeNodeRecord(document: ReadonlyDocument, node: string): KubeNodeRecord | undefined {
  return (
    document.collection(kubeNodesCollection).get(node) ??
    document.collection(adoptedNodesCollection).get(node)
  );
}

/** Calls back when the result of `findKubeNodeRecord` may have changed. */
export function observeKubeNodeRecord(document: ReadonlyDocument, listener: () => void): Unsubscribe {
  return both(
    document.collection(kubeNodesCollection).observe(listener),
    document.collection(adoptedNodesCollection).observe(listener),
  );
}

/** The health of a node's machine, written when it changes: key `kube-health/<id>` of its own document. */
const kubeHealthRecordSchema = z.object({
  node: nodeIdSchema,
  version: z.string().nullable(),
  certificateExpiresAt: timestampSchema.nullable(),
  drift: z.array(z.string().max(300)).max(20),
  /** Whether files of its template were changed on the machine, so that a rollout has to write them again. */
  hasChangedTemplateFiles: z.boolean().optional(),
  /** Set while the Kubernetes API does not answer on this node. */
  isApiDown: z.boolean().optional(),
  /** Its own address in the pod network, at which other nodes test that network. */
  podAddress: z.ipv4().optional(),
  /** The disk with K3s' data. It is updated only after a notable change. */
  storage: z.object({ totalBytes: z.number().nonnegative(), usedBytes: z.number().nonnegative() }).optional(),
});
export type KubeHealthRecord = z.infer<typeof kubeHealthRecordSchema>;

/** The source of the drift that other features report. */
export const OTHER_FEATURES = "other features";

export const kubeHealthCollection = defineCollection({
  name: "kube-health",
  backup: { omitted: "derived" },
  schema: kubeHealthRecordSchema,
});
