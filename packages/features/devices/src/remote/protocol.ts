import { type DeviceInfo, deviceNameSchema, deviceStateSchema } from "@pi-controller/device-model";
import { askPeer, type PeerOutput, peerMethod } from "@pi-controller/mesh";
import { isGone, whileAlive } from "@pi-controller/procedures";
import { MeshError, membershipStateLabels, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { DevicesContext } from "../ports.ts";
import { STATES_METHOD } from "../states.ts";

/** How long a node holds a request with a cursor, if nothing changes. */
export const WAIT_MS = 5_000;
/** How many changes a node keeps for readers that lag behind. */
export const MAX_CHANGES = 512;
const ANSWER_WITHIN_MS = 2_000;

const sentStateSchema = deviceStateSchema.extend({
  /** The units of its values, as `unitsOf` gives them. */
  units: z.string().max(1_024),
});

export const statesMethod = peerMethod({
  name: STATES_METHOD,
  input: z.object({ cursor: z.string().max(64).optional() }),
  output: z.object({
    cursor: z.string().max(64),
    /** True if `states` has every device once, and false if it has each change since the cursor, in order. */
    isComplete: z.boolean(),
    states: z.array(z.tuple([deviceNameSchema, sentStateSchema])).max(MAX_CHANGES),
  }),
  maxRequestBytes: 256,
  maxResponseBytes: 1024 * 1024,
});
export type StatesAnswer = PeerOutput<typeof statesMethod>;

/** A text that changes when a device's values get another meaning, such as "temperature °C,humidity %". */
export function unitsOf({ channels }: Pick<DeviceInfo, "channels">): string {
  return channels.map(({ name, unit }) => `${name} ${unit}`).join();
}

/**
 * Asks a node for the states of its devices, or with a cursor waits for their changes.
 *
 * @throws MeshError if the node is down, or does not give a valid answer in time
 */
export async function requestStates(
  { membership, network }: Pick<DevicesContext, "membership" | "network">,
  node: NodeId,
  { cursor, signal }: { readonly cursor?: string | undefined; readonly signal?: AbortSignal } = {},
): Promise<StatesAnswer> {
  if (isGone(membership, node))
    throw new MeshError("UNAVAILABLE", `${membership.nameOf(node)} is down`, {
      manual: "concepts/failures",
      reason: "NODE_DOWN",
    });
  const timeoutMs = ANSWER_WITHIN_MS + (cursor === undefined ? 0 : WAIT_MS);
  const ask = (aborted: AbortSignal) =>
    askPeer(network, node, statesMethod, { cursor }, { timeoutMs, signal: aborted });
  return whileAlive(membership, node, ask, signal);
}

/** The state of every device of a node that does not answer. */
export function unreachableState({ membership }: Pick<DevicesContext, "membership">, node: NodeId) {
  const state = membership.stateOf(node);
  const label = membershipStateLabels[state === "dead" || state === "left" ? state : "suspect"];
  return { status: "unknown", values: {}, problem: `${membership.nameOf(node)} is ${label}` } as const;
}
