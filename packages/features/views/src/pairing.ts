// The internal steps of pairing a tablet. They have no routes, so no client can call them.
import { procedure } from "@pi-controller/procedures";
import * as z from "zod";
import { pairTablet } from "./contract/index.ts";

/** A code is known only to the node that issued it. */
export const findCode = procedure({
  name: "tablets.find-code",
  summary: "Find the key of the tablet that shows a code",
  input: pairTablet.input.pick({ code: true, node: true }),
  output: z.object({ keyHash: z.string().max(64).optional() }),
  right: { verb: "create", resource: "tablets" },
  effect: "read",
  at: ({ node }) => node,
});

export const pairingSchema = z.object({ name: z.string(), view: z.string(), keyHash: z.string() });
export type Pairing = z.infer<typeof pairingSchema>;

export const restorePairing = procedure({
  name: "tablets.restore",
  summary: "Pair a wall tablet again from a backup",
  input: pairTablet.input.pick({ name: true, view: true }).extend({ keyHash: z.string().max(64) }),
  output: pairTablet.output,
  right: pairTablet.right,
});
