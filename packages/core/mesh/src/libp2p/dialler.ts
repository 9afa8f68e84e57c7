import { multiaddr } from "@multiformats/multiaddr";
import { abortable, type Clock, unlessLate } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../address-book.ts";
import type { ConnectionGater } from "../gating/ports.ts";
import { notAllowed } from "../gating/readiness.ts";
import type { DialResult, DialTarget } from "../network.ts";
import type { Node } from "./create-node.ts";
import { type DialCandidate, explainDialError, failedDial, planDial, withoutPeerId } from "./dial-plan.ts";
import type { PeerLinks } from "./peer-links.ts";

/** Each address gets a share of the remaining time, but at least this much. */
const MIN_ADDRESS_TIMEOUT_MS = 250;
const NO_ANSWER: DialResult = { outcome: "unreachable", reason: "the connection timed out" };

interface Components {
  readonly addressBook: AddressBook;
  readonly clock: Clock;
  readonly gater: ConnectionGater;
  readonly links: PeerLinks;
  readonly node: Node;
  /** This peer's listen addresses. */
  readonly own: () => readonly string[];
}

/** Never throws for network failures. Concurrent dials of one target share an attempt. */
export type Dial = (target: DialTarget, timeoutMs: number) => Promise<DialResult>;

/** Dials a peer's addresses one at a time and reports the outcome. */
export function dialler({ addressBook, clock, gater, links, node, own }: Components): Dial {
  const underWay = new Map<string, Promise<DialResult>>();
  return (target, timeoutMs) => {
    const connected = connectedTo(target);
    if (connected !== undefined) return Promise.resolve(connected);
    if ("peer" in target && !gater.allows(target.peer)) {
      return Promise.resolve({ outcome: "unreachable", reason: notAllowed(target.peer).message });
    }
    const key = "peer" in target ? target.peer : target.addresses.join();
    const begun = underWay.get(key);
    if (begun !== undefined) return unlessLate(clock, timeoutMs, begun, async () => NO_ANSWER);
    const dialling = dial(target, timeoutMs).finally(() => underWay.delete(key));
    underWay.set(key, dialling);
    return dialling;
  };

  async function dial(target: DialTarget, timeoutMs: number): Promise<DialResult> {
    const endMs = clock.monotonic() + timeoutMs;
    const candidates = plan(target);
    const failures: Parameters<typeof failedDial>[0][number][] = [];
    for (const [index, candidate] of candidates.entries()) {
      const sharing = candidates.slice(index).filter(({ spare }) => spare === candidate.spare).length;
      const shareMs = (endMs - clock.monotonic()) / sharing;
      let hopeless = false;
      try {
        const peer = await dialOne(target, candidate, Math.max(shareMs, MIN_ADDRESS_TIMEOUT_MS));
        return { outcome: "connected", peer };
      } catch (error) {
        failures.push({ candidate, ...explainDialError(error) });
        // A MeshError is ours, not libp2p's: the peer was reached, so its other addresses would fail the same
        // way.
        hopeless = error instanceof MeshError;
      }
      // The peer may have dialled us in the meantime, in which case libp2p closes the second connection.
      const connected = connectedTo(target);
      if (connected !== undefined) return connected;
      if (hopeless || clock.monotonic() >= endMs) break;
    }
    return failedDial(failures);
  }

  function plan(target: DialTarget): DialCandidate[] {
    if ("addresses" in target) {
      return target.addresses.map((address) => ({ address, decisive: true, spare: false }));
    }
    return candidatesFor(target.peer, addressBook, own());
  }

  async function dialOne(target: DialTarget, { address }: DialCandidate, timeoutMs: number): Promise<NodeId> {
    const deadline = new AbortController();
    const timer = clock.setTimer(
      () => deadline.abort(new DOMException("the connection timed out", "TimeoutError")),
      timeoutMs,
    );
    try {
      const where = "peer" in target ? `${withoutPeerId(address)}/p2p/${target.peer}` : address;
      const connection = await node.dial(multiaddr(where), { signal: deadline.signal });
      const link = await abortable(links.open(connection), deadline.signal);
      // If the dial returned an inbound connection, it has not shown that the address works.
      if (connection.direction === "outbound") addressBook.reached(link.peer, link.address);
      return link.peer;
    } finally {
      timer.cancel();
    }
  }

  function connectedTo(target: DialTarget): DialResult | undefined {
    const isConnected = "peer" in target && links.of(target.peer) !== undefined;
    return isConnected ? { outcome: "connected", peer: target.peer } : undefined;
  }
}

/** The addresses at which to try a known peer, in order. @param own this peer's listen addresses */
export function candidatesFor(
  peer: NodeId,
  addressBook: AddressBook,
  own: readonly string[],
): DialCandidate[] {
  return planDial({
    addresses: addressBook.addressesOf(peer).map(withoutPeerId),
    lastReached: addressBook.lastReachedOf(peer),
    seenHosts: addressBook.seenHostsOf(peer),
    own: own.map(withoutPeerId),
  });
}
