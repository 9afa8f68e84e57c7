// The internal procedures, and the inputs of steps, by which one node takes part in an adoption. No edge offers them.
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterIdSchema } from "../contract/index.ts";
import { foreignK3sSchema, kubeNameSchema } from "../contract/k3s-schemas.ts";
import { adoptedNodeSchema, adoptionSchema, listedNodeSchema } from "../records.ts";
import { removalNoticeSchema } from "../removal-notices.ts";

const onNode = {
  input: z.strictObject({ node: nodeIdSchema }),
  at: ({ node }: { readonly node: string }) => node,
} as const;

export const readForeignK3s = procedure({
  ...onNode,
  name: "clusters.foreign-k3s",
  summary: "Describe the K3s that somebody else has installed on this machine",
  output: foreignK3sSchema.nullable(),
  right: { verb: "list", resource: "clusters" },
});

export const surveyForeignCluster = procedure({
  ...onNode,
  name: "clusters.foreign-cluster",
  summary: "Report what the adoption of this server's cluster needs to know",
  output: z.object({
    /** See `identityOf`. */
    identity: z.string(),
    nodes: z.array(listedNodeSchema.extend({ version: z.string() })),
    foundUids: adoptionSchema.shape.foundUids,
    /** The DaemonSets that run Pi-Controller in pods, as `namespace/name`. */
    peerDaemonSets: z.array(z.string()),
  }),
  right: { verb: "create", resource: "clusters" },
});
export type ForeignCluster = z.infer<typeof surveyForeignCluster.output>;

export const readClusterUse = procedure({
  ...onNode,
  name: "clusters.adopted-use",
  summary: "List the objects in this server's cluster that depend on Pi-Controller",
  input: onNode.input.extend({ id: clusterIdSchema }),
  output: z.object({
    /** Such as `GPIOPin default/led`. */
    objects: z.array(z.string()),
    /** The Services that belong to offers, as `namespace/name`. */
    services: z.array(z.string()),
    /** The pods that have claimed a pin or bus, as `namespace/name`. */
    pods: z.array(z.string()),
    /** The workloads whose next pod would claim one, such as `CronJob default/water`. */
    workloads: z.array(z.string()),
  }),
  right: { verb: "delete", resource: "clusters", name: "id" },
});
export type ClusterUse = z.infer<typeof readClusterUse.output>;

export const readClaimingPods = procedure({
  ...onNode,
  name: "clusters.adopted-claiming-pods",
  summary: "List the pods that have claimed a pin or bus on one node of this server's cluster",
  input: readClusterUse.input.extend({ kubeName: kubeNameSchema }),
  output: readClusterUse.output.shape.pods,
  right: { verb: "update", resource: "clusters", name: "id" },
});

export const adoptionInputSchema = z.object({
  authority: sha256Schema,
  membership: adoptedNodeSchema.pick({
    cluster: true,
    kubeName: true,
    role: true,
    reason: true,
    address: true,
    tlsNames: true,
    adopted: true,
  }),
});

export const unmarkingInputSchema = z.object({
  node: nodeIdSchema,
  kubeName: kubeNameSchema,
  notice: removalNoticeSchema.optional(),
});
