import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

const input = z.strictObject({
  /** The server that is asked. */
  node: nodeIdSchema,
  /** The cluster's id. */
  id: z.string().min(1).max(40),
  oldNode: nodeIdSchema,
  /** The old node's name in Kubernetes, if it was a member of this cluster. */
  oldKubeName: z.string().max(253).optional(),
});
const common = {
  right: { verb: "update", resource: "clusters", name: "id" },
  at: ({ node }: { readonly node: string }) => node,
} as const;

const names = z.array(z.string().max(600));

export const inspectWiring = procedure({
  ...common,
  name: "kubernetes.inspect-wiring",
  summary: "Report what passes from a node of this server's cluster to its replacement, and what cannot",
  input,
  /** Null if the node has no wiring in this cluster. */
  output: z
    .object({
      hostname: z.string().max(253),
      /** See `describeSettings`. */
      settings: names,
      /** Workloads that select the node by its name, such as `Deployment default/valve`. */
      selectingName: names,
      /** Workloads that select it by its id in the mesh. */
      selectingId: names,
      /** Its pods that no controller creates again. */
      lonePods: names,
      /** The claims of volumes that only it can mount. */
      volumes: names,
    })
    .nullable(),
  effect: "read",
});
export type WiringReport = NonNullable<z.infer<typeof inspectWiring.output>>;
export type WiringQuery = z.infer<typeof input>;

export const handOverWiring = procedure({
  ...common,
  name: "kubernetes.hand-over-wiring",
  summary: "Give a node's wiring in this server's cluster to its replacement",
  input: input.extend({ newNode: nodeIdSchema }),
  output: z.null(),
  effect: "write",
  isPart: true,
});
