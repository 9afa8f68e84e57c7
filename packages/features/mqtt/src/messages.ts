// Calls between nodes.
import { procedure } from "@pi-controller/procedures/contract";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type BridgeStatus, bridgeStatusSchema, getMqtt } from "./contract/index.ts";

export const getBridgeStatus = procedure({
  name: "mqtt-node.status",
  summary: "Report one node's connection to the MQTT broker",
  input: z.strictObject({ node: nodeIdSchema }),
  output: bridgeStatusSchema,
  right: getMqtt.right,
  at: ({ node }) => node,
});

/** The status of a node that has no session with the broker. */
export function idleStatus(state: BridgeStatus["state"], problem: string | null = null): BridgeStatus {
  return { state, problem, devices: 0, lastRefusal: null };
}
