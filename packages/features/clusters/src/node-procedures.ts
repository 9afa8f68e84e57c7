import { hostFactsSchema } from "@pi-controller/hosts/contract";
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterIdSchema } from "./contract/index.ts";
import { etcdFilesSchema, k3sVolumeSchema, kubeNameSchema } from "./contract/k3s-schemas.ts";

const at = ({ node }: { readonly node: string }) => node;

/** Internal procedures that query one node on behalf of the same user. No edge offers them. */
export const readHostFacts = procedure({
  name: "clusters.host-facts",
  summary: "Report the facts that determine whether this machine can run Kubernetes",
  input: z.strictObject({ node: nodeIdSchema }),
  output: hostFactsSchema,
  right: { verb: "get", resource: "nodes", name: "node" },
  at,
});

/** A port that K3s needs, at another node's address. */
export const k3sPortSchema = z.object({ address: z.ipv4(), port: z.literal([6_443, 2_379, 2_380, 10_250]) });
export type K3sPort = z.infer<typeof k3sPortSchema>;

export const findBlockedPorts = procedure({
  name: "clusters.blocked-ports",
  summary: "Report which of other nodes' Kubernetes ports this machine cannot reach",
  input: z.strictObject({ node: nodeIdSchema, targets: z.array(k3sPortSchema).max(512) }),
  output: z.array(k3sPortSchema).max(512),
  right: readHostFacts.right,
  at,
});

export const readLonghornFacts = procedure({
  name: "clusters.longhorn-facts",
  summary: "Report whether this machine has what Longhorn needs",
  input: readHostFacts.input,
  output: z.object({
    missingPackages: z.array(z.string().max(64)).max(32),
    hasIscsiModule: z.boolean(),
    isIscsidEnabled: z.boolean(),
    isMultipathActive: z.boolean(),
    disk: hostFactsSchema.shape.disk,
  }),
  right: readHostFacts.right,
  at,
});
export type LonghornFacts = z.infer<typeof readLonghornFacts.output>;

const serverInput = z.strictObject({ node: nodeIdSchema, id: clusterIdSchema });

export const readKubeNodes = procedure({
  name: "clusters.kube-nodes",
  summary: "List the Kubernetes nodes of this server's cluster",
  input: serverInput,
  output: z.array(
    z.object({
      kubeName: z.string(),
      isReady: z.boolean(),
      isCordoned: z.boolean(),
      version: z.string().nullable(),
    }),
  ),
  right: { verb: "get", resource: "clusters", name: "id" },
  at,
});

export const readKubeconfig = procedure({
  name: "clusters.server-kubeconfig",
  summary: "Get the admin kubeconfig of this server",
  input: serverInput,
  output: z.string(),
  right: { verb: "get", resource: "kubeconfigs", name: "id" },
  at,
  isSecret: true,
});

export const readServerCondition = procedure({
  name: "clusters.server-condition",
  summary: "Report what a recovery needs to know about this server",
  input: serverInput,
  output: etcdFilesSchema.extend({
    /** The address that the machine has now. */
    address: z.ipv4(),
    hasQuorum: z.boolean(),
    /** Whether a server that the mesh considers down has a quorum. */
    seesOtherQuorum: z.boolean(),
    /** Whether etcd has a member that belongs to no Node, as after an interrupted join. */
    seesOrphanedMember: z.boolean(),
  }),
  right: { verb: "get", resource: "clusters", name: "id" },
  at,
});
export type ServerCondition = z.infer<typeof readServerCondition.output>;

export const setCordonOnServer = procedure({
  name: "clusters.server-cordon",
  summary: "Cordon or uncordon a node through this server",
  input: serverInput.extend({ kubeName: kubeNameSchema, isCordoned: z.boolean() }),
  output: z.null(),
  right: { verb: "update", resource: "clusters", name: "id" },
  at,
  isPart: true,
});

/** Queries one node on behalf of the user who plans a change of cluster `id`. No edge offers it. */
export const readVolumes = procedure({
  name: "clusters.host-volumes",
  summary: "List the Kubernetes volumes on this machine",
  input: z.strictObject({ node: nodeIdSchema, id: clusterIdSchema }),
  output: z.array(k3sVolumeSchema),
  right: { verb: "get", resource: "clusters", name: "id" },
  at,
});

export const listUnknownNodes = procedure({
  name: "clusters.unknown-nodes",
  summary: "List the Kubernetes nodes that are not among the cluster's nodes in the mesh",
  input: serverInput,
  output: z.array(z.string()),
  right: readKubeNodes.right,
  at,
});
