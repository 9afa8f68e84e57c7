import { networkInterfaces } from "node:os";
import { multiaddr } from "@multiformats/multiaddr";
import { abortable, backoffMs, type Clock, unlessLate } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../address-book.ts";
import type { ConnectionGater } from "../gating/ports.ts";
import { MEMBER_HANDSHAKE_TIMEOUT_MS, notAllowed } from "../gating/readiness.ts";
import type { DialResult, DialTarget } from "../network.ts";
import type { Node } from "./create-node.ts";
import {
  type DialCandidate,
  directCandidates,
  explainDialError,
  type FailedAttempt,
  failedDial,
  isDirect,
  machineOf,
  planDial,
  withoutPeerId,
} from "./dial-plan.ts";
import type { PeerLink } from "./peer-link.ts";
import type { PeerLinks } from "./peer-links.ts";
import { findOpenPort } from "./port-check.ts";

/** Each address gets a share of the remaining time, but at least this much. */
const MIN_ADDRESS_TIMEOUT_MS = 250;
/** Lets an attempt that has run out of time report its reasons, which say more than a timeout. */
const REPORT_GRACE_MS = 2 * MIN_ADDRESS_TIMEOUT_MS;
/** A handshake takes up to ten round trips, and connecting takes one or two. */
const HANDSHAKE_PER_CONNECT = 10;
/** The pause between attempts at a direct path doubles, because a site with the same range only seems to have one. */
const DIRECT_RETRY = { initialMs: 5_000, maximumMs: 600_000 } as const;
const DIRECT_TIMEOUT_MS = 3_000;
/** Suspicions come in bursts while a mesh is overloaded. */
const FAILOVER_INTERVAL_MS = 5_000;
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

/**
 * Never throws for network failures. Concurrent dials of one target share an attempt. A handshake over a slow link
 * continues after the timeout, so that a later request finds the connection.
 */
export type Dial = (target: DialTarget, timeoutMs: number) => Promise<DialResult>;

/** Dials the first of a peer's addresses that accepts a connection, then the next, and reports the outcome. */
export function dialler({ addressBook, clock, gater, links, node, own }: Components): Dial {
  const underWay = new Map<string, Promise<DialResult>>();
  return (target, timeoutMs) => {
    const connected = connectedTo(target);
    if (connected !== undefined) return Promise.resolve(connected);
    if ("peer" in target && !gater.allows(target.peer)) {
      return Promise.resolve({ outcome: "unreachable", reason: notAllowed(target.peer).message });
    }
    const key = "peer" in target ? target.peer : target.addresses.join();
    const dialling = underWay.get(key) ?? dial(target, timeoutMs).finally(() => underWay.delete(key));
    const graceMs = underWay.has(key) ? 0 : REPORT_GRACE_MS;
    underWay.set(key, dialling);
    return unlessLate(clock, timeoutMs + graceMs, dialling, async () => NO_ANSWER);
  };

  async function dial(target: DialTarget, timeoutMs: number): Promise<DialResult> {
    const endMs = clock.monotonic() + timeoutMs;
    const leftMs = () => Math.max(endMs - clock.monotonic(), MIN_ADDRESS_TIMEOUT_MS);
    const candidates = plan(target);
    const failures: FailedAttempt[] = [];
    const remaining = () =>
      candidates.filter((each) => !failures.some(({ candidate }) => candidate === each));
    for (;;) {
      let [candidate] = remaining();
      if (remaining().length > 1) {
        const check = await findOpenPort(clock, remaining(), leftMs());
        failures.push(...check.failures);
        candidate = check.open;
      }
      if (candidate === undefined) break;
      // Another machine may have that address, so half of the time is kept for the others.
      const isShared = remaining().some((other) => other !== candidate && !other.spare);
      try {
        const shareMs = Math.max(leftMs() / (isShared ? 2 : 1), MIN_ADDRESS_TIMEOUT_MS);
        return {
          outcome: "connected",
          peer: await dialOne(target, candidate, { timeoutMs: shareMs, isShared }),
        };
      } catch (error) {
        failures.push({ candidate, ...explainDialError(error) });
        // A MeshError is ours, not libp2p's: the peer was reached, so its other addresses would fail the same
        // way.
        if (error instanceof MeshError) break;
      }
      if (connectedTo(target) !== undefined || clock.monotonic() >= endMs) break;
    }
    // The peer may have dialled us in the meantime, in which case libp2p closes the second connection.
    return connectedTo(target) ?? failedDial(failures);
  }

  function plan(target: DialTarget): DialCandidate[] {
    if ("addresses" in target) {
      return target.addresses.filter(isDirect).map((address) => ({ address, decisive: true, spare: false }));
    }
    return candidatesFor(target.peer, addressBook, own());
  }

  /** Once TCP has connected, the handshake gets all the time that it needs, unless other addresses are waiting for their turn. */
  async function dialOne(
    target: DialTarget,
    { address }: DialCandidate,
    { isShared, timeoutMs }: { readonly isShared: boolean; readonly timeoutMs: number },
  ): Promise<NodeId> {
    const deadline = new AbortController();
    const startedMs = clock.monotonic();
    const giveUp = () => deadline.abort(new DOMException("the connection timed out", "TimeoutError"));
    let timer = clock.setTimer(giveUp, timeoutMs);
    const onProgress = ({ type }: { readonly type: string }) => {
      if (type !== "upgrader:encrypt-outbound-connection") return;
      const tookMs = clock.monotonic() - startedMs;
      const neededMs = Math.min(
        isShared ? tookMs * HANDSHAKE_PER_CONNECT : Infinity,
        MEMBER_HANDSHAKE_TIMEOUT_MS,
      );
      timer.cancel();
      timer = clock.setTimer(giveUp, Math.max(neededMs, timeoutMs) - tookMs);
    };
    try {
      const where = "peer" in target ? `${withoutPeerId(address)}/p2p/${target.peer}` : address;
      const connection = await node.dial(multiaddr(where), { signal: deadline.signal, onProgress });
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

/**
 * Moves connections from a VPN to the LAN, so that neighbours do not depend on the VPN's hub. The old connection is retired as a
 * duplicate once the new one works. Only the peer with the lower id dials, because both sides keep its newest connection.
 *
 * @returns a function to call regularly for each connection. It rejects if a dial fails, which leaves the connection as it is
 */
export function directDialler({
  addressBook,
  clock,
  node,
  own,
}: Components): (link: PeerLink) => Promise<void> {
  const self = node.peerId.toString();
  const retries = new WeakMap<PeerLink, { readonly atMs: number; readonly count: number }>();
  return async (link) => {
    const retry = retries.get(link);
    if (link.peer < self || (retry !== undefined && clock.monotonic() < retry.atMs)) return;
    const count = (retry?.count ?? 0) + 1;
    retries.set(link, { atMs: clock.monotonic() + backoffMs(count, DIRECT_RETRY), count });
    const interfaces = Object.values(networkInterfaces()).flatMap((each) => each ?? []);
    const candidates = directCandidates(
      link.address,
      candidatesFor(link.peer, addressBook, own()),
      interfaces,
    );
    const { open } = await findOpenPort(clock, candidates, DIRECT_TIMEOUT_MS);
    if (open === undefined || !link.open) return;
    const signal = AbortSignal.timeout(DIRECT_TIMEOUT_MS);
    await node.dial(multiaddr(`${open.address}/p2p/${link.peer}`), { force: true, signal });
  };
}

/**
 * Moves a connection that may have failed to another of the peer's addresses. The present address is checked first, so a
 * peer that is only busy gets no handshake: its kernel still accepts there. The old connection is retired as a duplicate.
 *
 * @returns a function that resolves to whether it opened a connection, and rejects if the dial fails
 */
export function failoverDialler({
  addressBook,
  clock,
  links,
  node,
  own,
}: Components): (link: PeerLink) => Promise<boolean> {
  const triedMs = new WeakMap<PeerLink, number>();
  return async (link) => {
    const isPresent = ({ address }: DialCandidate) => machineOf(address) === machineOf(link.address);
    const candidates = candidatesFor(link.peer, addressBook, own());
    const sinceMs = clock.monotonic() - (triedMs.get(link) ?? Number.NEGATIVE_INFINITY);
    if (candidates.every(isPresent) || sinceMs < FAILOVER_INTERVAL_MS) return false;
    triedMs.set(link, clock.monotonic());
    const { heardMs } = link;
    const ordered = candidates.toSorted((one, other) => Number(isPresent(other)) - Number(isPresent(one)));
    const { open } = await findOpenPort(clock, ordered, DIRECT_TIMEOUT_MS);
    const isNeedless = link.heardMs > heardMs || links.of(link.peer) !== link;
    if (open === undefined || isPresent(open) || isNeedless) return false;
    const signal = AbortSignal.timeout(DIRECT_TIMEOUT_MS);
    await links.open(await node.dial(multiaddr(`${open.address}/p2p/${link.peer}`), { force: true, signal }));
    return true;
  };
}

/**
 * The addresses at which to try a known peer, in order. A circuit address is left out, or it would pass for a direct link.
 *
 * @param own this peer's listen addresses
 */
export function candidatesFor(
  peer: NodeId,
  addressBook: AddressBook,
  own: readonly string[],
): DialCandidate[] {
  return planDial({
    addresses: addressBook.addressesOf(peer).filter(isDirect).map(withoutPeerId),
    lastReached: addressBook.lastReachedOf(peer),
    seenHosts: addressBook.seenHostsOf(peer),
    own: own.map(withoutPeerId),
  });
}
