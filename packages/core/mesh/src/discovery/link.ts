import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { type Clock, RateLimiter } from "@pi-controller/runtime";
import type { Options } from "multicast-dns";
import { isLinkLocal, type LocalInterface, subnetMatcher } from "./interfaces.ts";

export const MDNS_PORT = 5353;
const GROUPS = { IPv4: "224.0.0.251", IPv6: "ff02::fb" } as const;

const HEADER_BYTES = 12;
/** RFC 6762 section 17. The time to decode compressed names grows with the square of a packet's size. */
const MAX_PACKET_BYTES = 9_000;
/** The header's third byte has these flags (RFC 1035 section 4.1.1). */
const FLAGS_OFFSET = 2;
const RESPONSE_FLAG = 0x80;
const TRUNCATED_FLAG = 0x02;
/** The header ends with four 16-bit counts: one of questions, and three of records. */
const COUNT_OFFSETS = [4, 6, 8, 10] as const;
/** A question for the root name: no entry is shorter. */
const MIN_ENTRY_BYTES = 5;
/** ciao answers every query, so one machine could otherwise make all peers flood the network. */
const SENDER_QUERY_RATE = { perSecond: 20, burst: 100, maxSenders: 64 } as const;
/** For all senders together, because a source address can be forged. */
const TOTAL_QUERY_RATE = { perSecond: 100, burst: 500, maxSenders: 1 } as const;
/** On a slow network, Node would queue answers without limit. */
const MAX_QUEUED_PACKETS = 64;

/** One interface and IP family, as the mDNS libraries use it. */
export interface Link {
  readonly local: LocalInterface;
  /** Creates an unbound socket that emits only the packets of this link that are safe to hand to a library. */
  readonly createSocket: () => Socket;
}

/** @param isOwn whether this machine has the address, on any interface */
export function createLink(clock: Clock, local: LocalInterface, isOwn: (address: string) => boolean): Link {
  const isSender = senderMatcher(local, isOwn);
  return { local, createSocket: () => filteredSocket(clock, local, isSender) };
}

/** The options for one instance of `multicast-dns`. Naming the interface bypasses the routing table, so no default route is needed. */
export function multicastOptions({ createSocket, local }: Link): Options & { readonly ip: string } {
  const common = { socket: createSocket(), ip: GROUPS[local.family] };
  // A socket that is bound to one unicast address receives no multicast.
  return local.family === "IPv4"
    ? { ...common, type: "udp4", interface: local.address, bind: "0.0.0.0" }
    : { ...common, type: "udp6", interface: `::%${local.name}`, bind: `${GROUPS.IPv6}%${local.name}` };
}

/**
 * Tells whether a packet's source is on the link. A socket also receives the multicast of all other interfaces (IP_MULTICAST_ALL
 * in ip(7)), and unicast from anywhere.
 */
export function senderMatcher(
  local: LocalInterface,
  isOwn: (address: string) => boolean,
): (source: string) => boolean {
  const isInSubnet = subnetMatcher(local);
  const sourcesOfLink = local.family === "IPv4" ? [local.address] : local.addresses;
  return (source) => {
    const [address = "", zone] = source.split("%");
    // With Ethernet and Wi-Fi on one network, each would take the other for a rival for this machine's names.
    if (isOwn(address)) return sourcesOfLink.includes(address);
    return local.family === "IPv6" && isLinkLocal(address) ? zone === local.name : isInSubnet(address);
  };
}

function hasPlausibleSize(packet: Buffer): boolean {
  if (packet.length < HEADER_BYTES || packet.length > MAX_PACKET_BYTES) return false;
  // dns-packet allocates arrays of the stated lengths before it reads any entry.
  const entries = COUNT_OFFSETS.reduce((sum, offset) => sum + packet.readUInt16BE(offset), 0);
  return HEADER_BYTES + MIN_ENTRY_BYTES * entries <= packet.length;
}

function filteredSocket(clock: Clock, local: LocalInterface, isSender: (source: string) => boolean): Socket {
  // The port is shared with Avahi, and with the other peers of this machine.
  const socket = createSocket(
    local.family === "IPv4"
      ? { type: "udp4", reuseAddr: true }
      : { type: "udp6", reuseAddr: true, ipv6Only: true },
  );
  const senderQueries = new RateLimiter(SENDER_QUERY_RATE);
  const allQueries = new RateLimiter(TOTAL_QUERY_RATE);

  function admits(packet: Buffer, { address, port }: RemoteInfo): boolean {
    // A reply to port 0 would throw where ciao catches nothing.
    if (port === 0 || !hasPlausibleSize(packet) || !isSender(address)) return false;
    const flags = packet.readUInt8(FLAGS_OFFSET);
    if ((flags & RESPONSE_FLAG) !== 0) return true;
    // Otherwise ciao would collect the sender's further packets without limit. They only list answers that it may leave out.
    packet.writeUInt8(flags & ~TRUNCATED_FLAG, FLAGS_OFFSET);
    if (socket.getSendQueueCount() >= MAX_QUEUED_PACKETS) return false;
    const nowMs = clock.monotonic();
    return senderQueries.take(address, nowMs) === 0 && allQueries.take("", nowMs) === 0;
  }

  // The libraries add their own listeners, and a listener cannot keep an event from the next one.
  const emit: (event: string, ...args: unknown[]) => boolean = socket.emit.bind(socket);
  socket.emit = (event: string, ...args: unknown[]) =>
    (event !== "message" || admits(args[0] as Buffer, args[1] as RemoteInfo)) && emit(event, ...args);
  return socket;
}
