// The steps that lock other machines out of a cluster. They are rare, so their code is loaded on first use.
import { type StepAction, stepAction } from "@pi-controller/operations";
import * as z from "zod";
import { clusterKeySchema } from "../records.ts";
import { rotationInputSchema } from "../tokens/rotation-input.ts";
import type { LockOutComponents } from "./expel-strays.ts";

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
