// These calls fail on a node that is too old. Release 0.3.0 knows no capabilities, and has no other way to find that out.
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterIdSchema } from "../contract/index.ts";
import { readHostFacts } from "../node-procedures.ts";

export const confirmTunnelSupport = procedure({
  name: "clusters.tunnel-support",
  summary: "Confirm that this node opens tunnels to the servers of clusters",
  input: z.strictObject({ node: nodeIdSchema, id: clusterIdSchema }),
  output: z.null(),
  right: { verb: "get", resource: "clusters", name: "id" },
  at: ({ node }) => node,
  needs: [{ capability: "features-0.3", to: "be a proxy for kubectl" }],
});

export const confirmTemplateSupport = procedure({
  name: "clusters.template-support",
  summary: "Confirm that this node supports cluster templates",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.null(),
  right: readHostFacts.right,
  at: ({ node }) => node,
  needs: [{ capability: "features-0.3", to: "use cluster templates" }],
});
