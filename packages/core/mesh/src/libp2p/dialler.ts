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

/** Each address gets its share of the time that is left, but no less than this. */
const MIN_ADDRESS_TIMEOUT_MS = 250;
const NO_ANSWER: DialResult = { outcome: "unreachable", reason: "no answer in time" };

interface Components {
  readonly addressBook: AddressBook;
  readonly clock: Clock;
  readonly gater: ConnectionGater;
  readonly links: PeerLinks;
  readonly node: Node;
  /** Where this peer listens. */
  readonly own: () => readonly string[];
}

/** Never throws for what the network does. A dial that is under way already is joined. */
export type Dial = (target: DialTarget, timeoutMs: number) => Promise<DialResult>;

/** Connects to peers, address by address, and says what came of it. */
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
        // Not libp2p's: the peer was reached, and what came of it is the same at each of its addresses.
        hopeless = error instanceof MeshError;
      }
      // The peer may have dialled us meanwhile: then libp2p ends the second connection.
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
    return planDial({
      addresses: addressBook.addressesOf(target.peer).map(withoutPeerId),
      lastReached: addressBook.lastReachedOf(target.peer),
      seenHosts: addressBook.seenHostsOf(target.peer),
      own: own().map(withoutPeerId),
    });
  }

  async function dialOne(target: DialTarget, { address }: DialCandidate, timeoutMs: number): Promise<NodeId> {
    const deadline = new AbortController();
    const timer = clock.setTimer(
      () => deadline.abort(new DOMException("no answer in time", "TimeoutError")),
      timeoutMs,
    );
    try {
      const where = "peer" in target ? `${withoutPeerId(address)}/p2p/${target.peer}` : address;
      const connection = await node.dial(multiaddr(where), { signal: deadline.signal });
      const link = await abortable(links.open(connection), deadline.signal);
      // A dial that ends with a connection that the peer opened has not reached it there.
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
