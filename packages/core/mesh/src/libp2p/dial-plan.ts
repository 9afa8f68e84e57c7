import { BlockList, isIPv6 } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import { errorCode, senderOf } from "@pi-controller/runtime";
import type { DialResult } from "../network.ts";

/** The input for planning a dial. No address includes the peer id. */
export interface DialKnowledge {
  /** Announced or learnt from others, most recent first. */
  readonly addresses: readonly string[];
  /** The address of the last successful dial. */
  readonly lastReached: string | undefined;
  /** Hosts, such as `ip4/192.168.1.7`, at its end of earlier connections, most recent first. */
  readonly seenHosts: readonly string[];
  /** This peer's own addresses, which cannot lead to another peer. */
  readonly own: readonly string[];
}

export interface DialCandidate {
  readonly address: string;
  /** True when a refusal there means that the peer's process is gone. */
  readonly decisive: boolean;
  /** True for IPv6 if both sides have IPv4. Such an address gets only the time that the others leave over. */
  readonly spare: boolean;
}

export type DialFailure = "refused" | "unreachable";

/** Maximum number of addresses tried per dial. */
const MAX_CANDIDATES = 8;

/**
 * Chooses and orders the addresses to try. Those at which the peer was last connected come first, and only they
 * decide whether it is gone: any other may belong to an unrelated machine here, if the peer is at a site that uses
 * the same range. Every machine has loopback addresses, so they are used only if the peer announces nothing else.
 * IPv6 comes last if both sides have IPv4, so that dual stack never slows a dial.
 */
export function planDial(knowledge: DialKnowledge): DialCandidate[] {
  const others = knowledge.addresses.filter((address) => !knowledge.own.includes(address));
  const routable = others.filter((address) => !isLoopback(address));
  const usable = routable.length > 0 ? routable : others;
  const proven = provenAddresses(usable, knowledge);
  const likely = [...proven, ...(knowledge.lastReached === undefined ? [] : [knowledge.lastReached])];
  const bothHaveIpv4 = [usable, knowledge.own].every((side) =>
    side.some((address) => address.startsWith("/ip4/") && !isLoopback(address)),
  );
  const isSpare = (address: string) =>
    bothHaveIpv4 && address.startsWith("/ip6/") && !likely.includes(address);
  const ordered = [
    ...likely,
    ...usable.filter((address) => !isSpare(address)),
    ...usable.filter((address) => isSpare(address)),
  ];
  const isDecisive = (address: string) =>
    proven.length > 0 ? proven.includes(address) : isLoopback(address);
  return [...new Set(ordered)]
    .slice(0, MAX_CANDIDATES)
    .map((address) => ({ address, decisive: isDecisive(address), spare: isSpare(address) }));
}

/** The addresses on the host of the most recent connection that matches any. */
function provenAddresses(usable: readonly string[], { lastReached, seenHosts }: DialKnowledge): string[] {
  // A peer may connect from a temporary IPv6 address, which shares only its prefix with the announced one.
  const keyOf = (host: string) => senderOf(host.replace(/^ip[46]\//, ""));
  for (const host of seenHosts) {
    const isThere = (address: string) => keyOf(machineOf(address)) === keyOf(host);
    if (lastReached !== undefined && isThere(lastReached)) break;
    if (usable.some(isThere)) return usable.filter(isThere);
  }
  return lastReached === undefined ? [] : [lastReached];
}

/** The MAC address that Node reports for loopback, and for tunnels such as WireGuard's and Tailscale's. */
const NO_MAC = "00:00:00:00:00:00";

/**
 * A connected peer's addresses on this machine's LANs; none if the connection already runs over one.
 *
 * @param current the peer's end of the connection
 */
export function directCandidates(
  current: string,
  candidates: readonly DialCandidate[],
  interfaces: readonly Pick<NetworkInterfaceInfo, "address" | "cidr" | "mac">[],
): DialCandidate[] {
  const familyOf = (host: string) => (isIPv6(host) ? "ipv6" : "ipv4");
  const lans = new BlockList();
  for (const { address, cidr, mac } of interfaces) {
    if (cidr !== null && mac !== NO_MAC)
      lans.addSubnet(address, Number(cidr.split("/")[1]), familyOf(address));
  }
  const isOnLan = (address: string) => {
    const [, , host = ""] = address.split("/");
    return lans.check(host, familyOf(host));
  };
  return isLoopback(current) || isOnLan(current) ? [] : candidates.filter(({ address }) => isOnLan(address));
}

export interface FailedAttempt {
  readonly candidate: DialCandidate;
  readonly failure: DialFailure;
  readonly reason: string;
}

/** The result of a dial in which every address failed. */
export function failedDial(failures: readonly FailedAttempt[]): DialResult {
  if (failures.length === 0) return { outcome: "unreachable", reason: "no address is known" };
  const refused = failures.some(({ candidate, failure }) => candidate.decisive && failure === "refused");
  const reason = failures.map(({ candidate, reason }) => `${candidate.address}: ${reason}`).join("; ");
  return { outcome: refused ? "refused" : "unreachable", reason };
}

/** The host part of a multiaddr, such as `ip4/192.168.1.7`. */
export function machineOf(address: string): string {
  return address.split("/").slice(1, 3).join("/");
}

export function withoutPeerId(address: string): string {
  return address.replace(/\/p2p\/[^/]+$/, "");
}

export function isLoopback(address: string): boolean {
  return address.startsWith("/ip4/127.") || address.startsWith("/ip6/::1/");
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  EHOSTUNREACH: "no route to the host",
  ENETUNREACH: "no route to the network",
  EACCES: "prohibited by a firewall or routing rule",
  ENETDOWN: "the network is down",
  ETIMEDOUT: "the connection timed out",
  ECONNRESET: "the connection was reset",
};

/** libp2p's error names for a remote end that speaks another protocol, such as HTTP. */
const NO_PEER_THERE = [
  "EncryptionFailedError",
  "InvalidMessageError",
  "InvalidDataLengthError",
  "InvalidDataLengthLengthError",
  "UnexpectedEOFError",
];

/** libp2p's error names for a connection that the local gater denied. */
const DENIED = ["ConnectionInterceptedError", "DialDeniedError"];

/**
 * Classifies the failed dial of one address.
 *
 * libp2p passes Node's error through if one address was tried, and wraps several in an AggregateError.
 */
export function explainDialError(error: unknown): { failure: DialFailure; reason: string } {
  // libp2p rejects with the close event itself when a connection closes while a stream is being opened.
  if (error instanceof Event) return { failure: "unreachable", reason: "the connection was closed" };
  const errors = flatten(error);
  const codes = errors.map(errorCode).filter((code) => code !== undefined);
  if (codes.includes("ECONNREFUSED")) return { failure: "refused", reason: "connection refused" };
  const known = codes.map((code) => REASONS[code]).find((reason) => reason !== undefined);
  return { failure: "unreachable", reason: known ?? libp2pReason(errors) ?? String(error) };
}

function libp2pReason(errors: readonly Error[]): string | undefined {
  const has = (...names: readonly string[]) => errors.some(({ name }) => names.includes(name));
  if (has("AbortError", "TimeoutError")) return "the connection timed out";
  if (has("UnsupportedProtocolError")) return "the remote peer is in another mesh";
  if (has("UnexpectedPeerError")) return "a different peer is at that address";
  if (has(...DENIED)) return "the remote peer is not allowed in this mesh";
  if (errors.some(({ message }) => message === "Can not dial self"))
    return "the address belongs to this peer";
  if (has(...NO_PEER_THERE)) return "the remote program is not a peer, or it rejected this peer";
  return errors[0]?.message;
}

function flatten(error: unknown): Error[] {
  if (error instanceof AggregateError) return error.errors.flatMap(flatten);
  return error instanceof Error ? [error] : [];
}

/** Whether a multiaddr leads to its peer without a relay. */
export function isDirect(address: string): boolean {
  return !address.includes("/p2p-circuit");
}
