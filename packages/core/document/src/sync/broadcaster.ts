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

export interface BroadcasterComponents {
  readonly gossip: Gossip;
  readonly intake: Intake;
  readonly clock: Pick<Clock, "setTimer">;
  readonly logger: Logger;
  /** Who is connected. */
  readonly reachablePeers: () => readonly NodeId[];
  /** Something of this peer's has not arrived: `gap` when it is certain, `soon` when it may be on its way. */
  readonly onMissing: (peer: NodeId, urgency: "gap" | "soon") => void;
}

/** Tells all peers of this one's updates, and takes in theirs. What gets lost is repaired by exchanges. */
export class Broadcaster {
  readonly #components: BroadcasterComponents;
  readonly #reported = new Set<NodeId>();

  constructor(components: BroadcasterComponents) {
    this.#components = components;
  }

  /** @param update of this peer's writing alone, and on its disk */
  publish(header: UpdateHeader, update: Uint8Array): void {
    const frame = encodeFrame(header, update.length > MAX_BROADCAST_BYTES ? [] : [update]);
    this.#tell(frame, 0).catch((error: unknown) => {
      this.#components.logger.warn({ error }, "Could not broadcast an update; others will fetch it");
    });
  }

  /** Peers that have the frame already ignore the repetition. */
  async #tell(frame: Uint8Array, attempt: number): Promise<void> {
    const { gossip, clock, logger, reachablePeers } = this.#components;
    const told = await gossip.publish(UPDATE_TOPIC, frame);
    const pauseMs = AGAIN_AFTER_MS[attempt];
    if (pauseMs === undefined || reachablePeers().every((peer) => told.includes(peer))) return;
    clock.setTimer(() => {
      this.#tell(frame, attempt + 1).catch((error: unknown) => {
        logger.debug({ error }, "Could not broadcast an update again");
      });
    }, pauseMs);
  }

  /** Never throws. */
  async receive({ from, payload }: GossipMessage): Promise<void> {
    const { intake, onMissing } = this.#components;
    try {
      const { header, parts } = decodeFrame(updateHeaderSchema, payload);
      const [update] = parts;
      if (update === undefined) {
        onMissing(from, "soon");
        return;
      }
      const outcome = await intake.receive(remoteUpdate(from, header, update));
      if (outcome.kind === "gap") onMissing(from, "gap");
      if (outcome.kind === "unannounced") onMissing(from, "soon");
      if (outcome.kind === "malformed") this.#report(from, outcome.reason);
    } catch (error) {
      // What cannot be stored now is fetched later; the committer says why it could not.
      if (error instanceof MeshError && error.code !== "INVALID_ARGUMENT") return;
      this.#report(from, error);
    }
  }

  /** Each peer once: one that sends garbage once may send a lot of it. */
  #report(peer: NodeId, problem: unknown): void {
    if (this.#reported.has(peer) || this.#reported.size >= MAX_REPORTED) return;
    this.#reported.add(peer);
    this.#components.logger.warn(
      { peer, problem },
      "Skipped an update; more of this peer's will not be reported",
    );
  }
}

function remoteUpdate(from: NodeId, header: UpdateHeader, update: Uint8Array): RemoteUpdate {
  if (header.kind === "node") return { kind: "node", node: from, guid: header.guid, update };
  const author = meshClient(from, header.epoch);
  return { kind: "mesh", update, isAuthor: (client) => client === author };
}
