import type { Gossip, GossipMessage, Network } from "@pi-controller/mesh";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { belongsToRun } from "../content/hot-keys.ts";
import type { Intake, RemoteUpdate } from "../intake.ts";
import { meshClient } from "../names.ts";
import {
  decodeFrame,
  encodeFrame,
  UPDATE_METHOD,
  UPDATE_TOPIC,
  type UpdateHeader,
  updateHeaderSchema,
} from "./messages.ts";

/** Larger updates are only announced, because gossip delivers each message to every peer several times. */
const MAX_BROADCAST_BYTES = 64 * 1024;
/** Limit on the number of peers whose invalid messages are logged. */
const MAX_REPORTED = 1000;
const DELIVERY_TIMEOUT_MS = 5_000;

interface BroadcastComponents {
  readonly gossip: Gossip;
  readonly network: Pick<Network, "request">;
  readonly logger: Logger;
  /** The connected peers. */
  readonly reachablePeers: () => readonly NodeId[];
}

/** @param update contains only this peer's writes, and is already on its disk */
export type Broadcast = (header: UpdateHeader, update: Uint8Array) => void;

/** Broadcasts this peer's updates. Exchanges repair any losses. */
export function broadcaster({ gossip, logger, network, reachablePeers }: BroadcastComponents): Broadcast {
  return (header, update) => {
    const frame = encodeFrame(header, update.length > MAX_BROADCAST_BYTES ? [] : [update]);
    tell(frame).catch((error: unknown) => {
      logger.warn({ error }, "Could not broadcast an update; other peers will fetch it");
    });
  };

  /**
   * Gossip starts some time after a connection opens, and restarts when a duplicate connection closes. A peer that it misses
   * gets the frame directly, because repeating the broadcast would cost the whole mesh.
   */
  async function tell(frame: Uint8Array): Promise<void> {
    const told = await gossip.publish(UPDATE_TOPIC, frame);
    const missed = reachablePeers().filter((peer) => !told.includes(peer));
    const options = { timeoutMs: DELIVERY_TIMEOUT_MS };
    await Promise.allSettled(missed.map((peer) => network.request(peer, UPDATE_METHOD, frame, options)));
  }
}

/**
 * Handles broadcasts from other peers. Never rejects.
 *
 * @param onMissing called when data from that peer is missing: `gap` if certain, `soon` if it may be in
 * flight, `large` if every node has to fetch it
 */
export function broadcastReceiver(
  { intake, logger }: { readonly intake: Intake; readonly logger: Logger },
  onMissing: (peer: NodeId, urgency: "gap" | "large" | "soon") => void,
): (message: GossipMessage) => Promise<void> {
  const reported = new Set<NodeId>();
  return async ({ from, payload }) => {
    try {
      const { header, parts } = decodeFrame(updateHeaderSchema, payload);
      const [update] = parts;
      if (update === undefined) return onMissing(from, "large");
      const outcome = await intake(remoteUpdate(from, header, update));
      if (outcome.verdict === "gap") onMissing(from, "gap");
      if (outcome.verdict === "unannounced") onMissing(from, "soon");
      if (outcome.verdict === "malformed") report(from, outcome.reason);
    } catch (error) {
      // An update that cannot be stored now is fetched later. The committer logs the cause.
      if (error instanceof MeshError && error.code !== "INVALID_ARGUMENT") return;
      report(from, error);
    }
  };

  /** Logs once per peer, because a peer that sends garbage may send a lot of it. */
  function report(peer: NodeId, problem: unknown): void {
    if (reported.has(peer) || reported.size >= MAX_REPORTED) return;
    reported.add(peer);
    logger.warn(
      { peer, problem },
      "Skipped an invalid update; further ones from this peer will not be logged",
    );
  }
}

function remoteUpdate(from: NodeId, header: UpdateHeader, update: Uint8Array): RemoteUpdate {
  if (header.kind === "node") return { kind: "node", node: from, guid: header.guid, update };
  const author = meshClient(from, header.epoch);
  return { kind: "mesh", update, isAuthor: (client) => belongsToRun(client, author) };
}
