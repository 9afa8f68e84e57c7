import type { Gossip, GossipMessage } from "@pi-controller/mesh";
import type { Clock, Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Intake, RemoteUpdate } from "../intake.ts";
import { meshClient } from "../names.ts";
import { decodeFrame, encodeFrame, UPDATE_TOPIC, type UpdateHeader, updateHeaderSchema } from "./messages.ts";

/** Larger updates are announced only: gossip sends everything to everybody several times. */
const MAX_BROADCAST_BYTES = 64 * 1024;
/** Peers of which a bad message is reported; how many more there are does not matter. */
const MAX_REPORTED = 1000;
/**
 * A connected peer that a broadcast was not sent to is told again after these pauses: gossip is taken up some time after
 * a connection is there, and anew when the second one of two is closed. It would otherwise wait for the next exchange.
 */
const AGAIN_AFTER_MS = [250, 500, 1_000, 2_000, 4_000];

interface BroadcastComponents {
  readonly gossip: Gossip;
  readonly clock: Pick<Clock, "setTimer">;
  readonly logger: Logger;
  /** Who is connected. */
  readonly reachablePeers: () => readonly NodeId[];
}

/** @param update of this peer's writing alone, and on its disk */
export type Broadcast = (header: UpdateHeader, update: Uint8Array) => void;

/** Tells all peers of this one's updates. What gets lost is repaired by exchanges. */
export function broadcaster({ gossip, clock, logger, reachablePeers }: BroadcastComponents): Broadcast {
  return (header, update) => {
    const frame = encodeFrame(header, update.length > MAX_BROADCAST_BYTES ? [] : [update]);
    tell(frame, 0).catch((error: unknown) => {
      logger.warn({ error }, "Could not broadcast an update; others will fetch it");
    });
  };

  /** Peers that have the frame already ignore the repetition. */
  async function tell(frame: Uint8Array, attempt: number): Promise<void> {
    const told = await gossip.publish(UPDATE_TOPIC, frame);
    const pauseMs = AGAIN_AFTER_MS[attempt];
    if (pauseMs === undefined || reachablePeers().every((peer) => told.includes(peer))) return;
    clock.setTimer(() => {
      tell(frame, attempt + 1).catch((error: unknown) =>
        logger.debug({ error }, "Could not broadcast an update again"),
      );
    }, pauseMs);
  }
}

/**
 * Takes in what other peers broadcast; never rejects.
 *
 * @param onMissing something of that peer's has not arrived: `gap` when it is certain, `soon` when it may be on its way
 */
export function broadcastReceiver(
  { intake, logger }: { readonly intake: Intake; readonly logger: Logger },
  onMissing: (peer: NodeId, urgency: "gap" | "soon") => void,
): (message: GossipMessage) => Promise<void> {
  const reported = new Set<NodeId>();
  return async ({ from, payload }) => {
    try {
      const { header, parts } = decodeFrame(updateHeaderSchema, payload);
      const [update] = parts;
      if (update === undefined) return onMissing(from, "soon");
      const outcome = await intake(remoteUpdate(from, header, update));
      if (outcome.verdict === "gap") onMissing(from, "gap");
      if (outcome.verdict === "unannounced") onMissing(from, "soon");
      if (outcome.verdict === "malformed") report(from, outcome.reason);
    } catch (error) {
      // What cannot be stored now is fetched later; the committer says why it could not.
      if (error instanceof MeshError && error.code !== "INVALID_ARGUMENT") return;
      report(from, error);
    }
  };

  /** Each peer once: one that sends garbage once may send a lot of it. */
  function report(peer: NodeId, problem: unknown): void {
    if (reported.has(peer) || reported.size >= MAX_REPORTED) return;
    reported.add(peer);
    logger.warn({ peer, problem }, "Skipped an update; more of this peer's will not be reported");
  }
}

function remoteUpdate(from: NodeId, header: UpdateHeader, update: Uint8Array): RemoteUpdate {
  if (header.kind === "node") return { kind: "node", node: from, guid: header.guid, update };
  const author = meshClient(from, header.epoch);
  return { kind: "mesh", update, isAuthor: (client) => client === author };
}
