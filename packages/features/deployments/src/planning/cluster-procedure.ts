import { procedure } from "@pi-controller/procedures";
import { dnsLabelSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

/** It has no route, so only the planner can call it. */
export const inspectCluster = procedure({
  name: "deployments.inspect-cluster",
  summary:
    "Report a deployment's volumes in this server's cluster, and whether it can provide volumes and hosts",
  input: z.strictObject({ node: nodeIdSchema, cluster: dnsLabelSchema, deployment: z.string().max(63) }),
  output: z.object({
    volumes: z.array(
      z.object({
        claim: z.string().max(253),
        /** The Kubernetes name of the node that has it; null if it is not tied to one. */
        node: z.string().max(253).nullable(),
      }),
    ),
    hasDefaultStorageClass: z.boolean(),
    /** Whether the default storage class is not K3s' own, so that volumes need not be on their pod's node. */
    hasOtherStorage: z.boolean().optional(),
    hasIngressClass: z.boolean(),
  }),
  right: { verb: "create", resource: "deployments" },
  at: ({ node }) => node,
});
export type ClusterInspection = z.infer<typeof inspectCluster.output>;
