// The steps that lock other machines out of a cluster. They are rare, so their code is loaded on first use.
import { type StepAction, stepAction } from "@pi-controller/operations";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { clusterKeySchema } from "../records.ts";
import type { UpkeepComponents } from "../upkeep/components.ts";
import type { StepComponents } from "./run-k3s.ts";

export type LockOutComponents = StepComponents & UpkeepComponents;

export const rotationInputSchema = z.object({
  cluster: clusterKeySchema,
  phase: z.enum(["check", "stage", "rotate", "restart", "sweep", "finish"]),
  /** The server that creates the new token. */
  first: nodeIdSchema,
  /** All servers except the step's own. */
  others: z.array(nodeIdSchema),
});
export type RotationInput = z.infer<typeof rotationInputSchema>;

export function rotateTokens(components: LockOutComponents): StepAction {
  return stepAction({
    name: "clusters.rotate-tokens",
    input: rotationInputSchema,
    run: async (input, context) =>
      (await import("../tokens/rotation.ts")).phases[input.phase](components, input, context),
  });
}

/** Runs on a server. */
export function expelUnknownNode(components: LockOutComponents): StepAction {
  return stepAction({
    name: "clusters.remove-unknown-node",
    input: z.object({ cluster: clusterKeySchema, name: z.string().max(253) }),
    async run({ cluster, name }, context) {
      const { expelOrFail } = await import("./expel-strays.ts");
      await expelOrFail(components, cluster, ({ node }) => node.metadata.name === name, context);
    },
  });
}
