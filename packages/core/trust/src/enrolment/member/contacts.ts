import type { Network } from "@pi-controller/mesh";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { EnrolmentComponents } from "./types.ts";

/** Maximum concurrent contacts per instance. Each uses its own network. */
const MAX_CONTACTS = 2;
/** Callers beyond this queue length are rejected. */
const MAX_WAITING = 32;
const DIAL_TIMEOUT_MS = 10_000;

/** A connection to a pending node, authenticated by the handshake. */
export interface Contact {
  readonly network: Pick<Network, "self" | "request">;
  readonly pending: NodeId;
}

/** Where to find a pending node. Without `node`, any node at these addresses is accepted. */
export interface ContactTarget {
  readonly node?: NodeId;
  readonly addresses: readonly string[];
}

export interface Contacts {
  /**
   * Connects, runs `use`, and closes the connection.
   *
   * @throws MeshError UNAVAILABLE if the node does not respond, RESOURCE_EXHAUSTED if the queue is full, and whatever
   *   `use` throws
   */
  reach<Result>(target: ContactTarget, use: (contact: Contact) => Promise<Result>): Promise<Result>;
}

/** Connects to pending nodes with bounded concurrency. */
export function createContacts(components: Pick<EnrolmentComponents, "openPendingNetwork">): Contacts {
  const waiting: (() => void)[] = [];
  let open = 0;

  return {
    async reach(target, use) {
      await enter();
      try {
        const network = await components.openPendingNetwork();
        try {
          return await use({ network, pending: await dial(network, target) });
        } finally {
          await network.stop();
        }
      } finally {
        leave();
      }
    },
  };

  async function enter(): Promise<void> {
    if (open < MAX_CONTACTS) {
      open++;
      return;
    }
    if (waiting.length >= MAX_WAITING) {
      const message = "Too many connections to pending nodes are in progress";
      throw new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs: DIAL_TIMEOUT_MS });
    }
    await new Promise<void>((resolve) => waiting.push(resolve));
  }

  /** Passes the slot to the next waiter. */
  function leave(): void {
    const next = waiting.shift();
    if (next === undefined) open--;
    else next();
  }
}

async function dial(network: Network, { node, addresses }: ContactTarget): Promise<NodeId> {
  const targets = node === undefined ? addresses : addresses.map((address) => withPeerId(address, node));
  const { outcome, peer, reason } = await network.dial({ addresses: targets }, DIAL_TIMEOUT_MS);
  if (outcome !== "connected" || peer === undefined) {
    throw new MeshError("UNAVAILABLE", `Cannot reach the node: ${reason ?? outcome}`);
  }
  if (node !== undefined && peer !== node) {
    throw new MeshError("UNAVAILABLE", "A different node responded at this node's address");
  }
  return peer;
}

function withPeerId(address: string, node: NodeId): string {
  return /\/p2p\/[^/]+$/.test(address) ? address : `${address}/p2p/${node}`;
}
