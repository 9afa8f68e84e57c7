import { askPeer, encodeJson, readPayload, serveMethod } from "@pi-controller/mesh";
import { SingleTimer, type Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  HELD_TOPIC,
  type HeldAnswer,
  type HeldList,
  heldListSchema,
  heldMethod,
  MAX_FILES,
} from "./file-messages.ts";
import type { MeshFileStoreComponents, StoredFile } from "./file-store.ts";

interface Heard extends HeldList {
  /** Whether the list came from the node itself. */
  readonly isFirstHand: boolean;
}

export interface HoldersComponents extends Omit<MeshFileStoreComponents, "random"> {
  readonly own: () => readonly StoredFile[];
}

/** Delay for batching changes into one announcement. */
const ANNOUNCE_AFTER_MS = 500;
const TIMEOUT_MS = 10_000;

export interface Holders {
  start(subscriptions: Subscriptions): void;
  /** Schedules an announcement that this node's files have changed. */
  announce(): void;
  /** Other nodes that say they have a file; alive ones first. */
  of(sha256: string): readonly NodeId[];
  /** A node turned out not to have a file. */
  forget(node: NodeId, sha256: string): void;
}

/**
 * Tracks which nodes claim to have which files. Lists are announced on change, and requested from each node that
 * connects. They are kept in memory only, to spare the memory cards.
 */
export function fileHolders(components: HoldersComponents, bootEpoch: number): Holders {
  const { clock, gossip, isAlive, isMember, logger, network } = components;
  const lists = new Map<NodeId, Heard>();
  // The boot epoch grows with each start, so that a restarted node's lists are newer.
  let ownRevision = bootEpoch * 1_000_000;
  const announcement = new SingleTimer(clock, () => {
    gossip.publish(HELD_TOPIC, encodeJson(ownList())).catch((error: unknown) => {
      logger.warn({ error }, "Could not announce this node's files");
    });
  });
  return {
    start(subscriptions) {
      subscriptions.add(
        announcement,
        serveMethod(network, heldMethod, allLists),
        gossip.subscribe(HELD_TOPIC, ({ from, payload }) => {
          const list = readPayload(heldListSchema, payload);
          if (list !== undefined) lists.set(from, { ...list, isFirstHand: true });
        }),
        network.observe((event) => {
          if (event.kind === "connected") void ask(event.peer);
        }),
      );
    },

    announce() {
      ownRevision += 1;
      announcement.ensure(ANNOUNCE_AFTER_MS);
    },

    of(sha256) {
      const nodes = [...lists]
        .filter(([node, { files }]) => isMember(node) && files.some((file) => file.sha256 === sha256))
        .map(([node]) => node);
      return [...nodes.filter((node) => isAlive(node)), ...nodes.filter((node) => !isAlive(node))];
    },

    forget(node, sha256) {
      const heard = lists.get(node);
      if (heard === undefined) return;
      lists.set(node, { ...heard, files: heard.files.filter((file) => file.sha256 !== sha256) });
    },
  };

  function ownList(): HeldList {
    return { revision: ownRevision, files: components.own().slice(-MAX_FILES) };
  }

  function allLists(): HeldAnswer {
    const others = [...lists]
      .filter(([node, { files }]) => files.length > 0 && isMember(node))
      .map(([node, { revision, files }]) => ({ node, revision, files }));
    return { own: ownList(), others };
  }

  async function ask(peer: NodeId): Promise<void> {
    try {
      hear(peer, await askPeer(network, peer, heldMethod, undefined, { timeoutMs: TIMEOUT_MS }));
    } catch (error) {
      // The peer has disconnected, or is still starting.
      if (!(error instanceof MeshError)) throw error;
      logger.debug({ peer, error }, "Could not get a peer's list of files");
    }
  }

  function hear(peer: NodeId, { own, others }: HeldAnswer): void {
    lists.set(peer, { ...own, isFirstHand: true });
    for (const { node, revision, files } of others) {
      const known = lists.get(node);
      // A second-hand list never overrides the node's own.
      if (node === network.self || known?.isFirstHand || !isMember(node)) continue;
      if (known === undefined || known.revision < revision) {
        lists.set(node, { revision, files, isFirstHand: false });
      }
    }
  }
}
