import { hkdfSync } from "node:crypto";
import { MeshError, multiaddrTextSchema, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { withoutPeerId } from "../libp2p/dial-plan.ts";
import type { DiscoveredPeer } from "../network.ts";
import { valueOf, valuesOf } from "./mdns-records.ts";
import type { ReceivedAnnouncement } from "./mdns-topic.ts";

/** Domain separation from other values derived from the same secret. */
const DOMAIN = "pi-controller/discovery-tag/1";
const TAG_BYTES = 5;
const TAG = /^[0-9a-f]{10}$/;

/**
 * The tag under which peers that share a secret find each other: 10 hexadecimal digits. It is visible on the
 * LAN but reveals nothing about the secret (HKDF with SHA-256, RFC 5869).
 */
export function discoveryTag(secret: Uint8Array): string {
  return Buffer.from(hkdfSync("sha256", secret, new Uint8Array(), DOMAIN, TAG_BYTES)).toString("hex");
}

/**
 * The DNS-SD service for a tag, such as `_pic-1a2b3c4d5e._tcp.local`. RFC 6763 section 7 allows 15
 * characters.
 *
 * @throws MeshError INVALID_ARGUMENT for an invalid tag
 */
export function serviceOf(tag: string): string {
  if (!TAG.test(tag)) {
    throw new MeshError("INVALID_ARGUMENT", "A discovery tag must be 10 lower-case hexadecimal digits");
  }
  return `_pic-${tag}._tcp.local`;
}

/** More than a typical machine has, and few enough to fit in one packet. */
export const MAX_ADDRESSES = 16;

const peerSchema = z.object({
  peer: nodeIdSchema,
  addresses: z.array(multiaddrTextSchema).min(1).max(MAX_ADDRESSES),
});

/** The TXT strings for a peer's id and dialable addresses. */
export function peerTexts(peer: NodeId, addresses: readonly string[]): string[] {
  return [`id=${peer}`, ...addresses.slice(0, MAX_ADDRESSES).map((address) => `a=${address}`)];
}

/** They share a packet with the same addresses in our format, and an interface rarely has more. */
const MAX_LIBP2P_ADDRESSES = 2;

/** The same in libp2p's format, in which each address ends with the peer's id. */
export function libp2pTexts(peer: NodeId, addresses: readonly string[]): string[] {
  return addresses
    .slice(0, MAX_LIBP2P_ADDRESSES)
    .map((address) => `dnsaddr=${withoutPeerId(address)}/p2p/${peer}`);
}

/** Parses the output of `peerTexts`, or else of `libp2pTexts`. @returns undefined if it is invalid */
export function peerOf({ texts }: ReceivedAnnouncement): DiscoveredPeer | undefined {
  const peer = valueOf("id", texts);
  return peerSchema.safeParse(
    peer === undefined ? libp2pPeer(texts) : { peer, addresses: valuesOf("a", texts) },
  ).data;
}

/** As in libp2p, the first address names the peer. It announces all of its addresses, however many. */
function libp2pPeer(texts: readonly string[]): object {
  const all = valuesOf("dnsaddr", texts);
  const peer = /\/p2p\/([^/]+)$/.exec(all[0] ?? "")?.[1];
  const addresses = all.filter(
    (address) => address.endsWith(`/p2p/${peer}`) && multiaddrTextSchema.safeParse(address).success,
  );
  return { peer, addresses: addresses.slice(0, MAX_ADDRESSES) };
}

/** A machine with several addresses on one network has several URLs. */
const MAX_URLS = 4;

/** The TXT strings for a process's run id and API URLs. */
export function runTexts(run: string, urls: readonly string[]): string[] {
  return [`r=${run}`, ...urls.slice(0, MAX_URLS).map((url) => `u=${url}`)];
}

/** Parses the output of `runTexts`. */
export function runOf({ texts }: ReceivedAnnouncement): {
  readonly run: string | undefined;
  readonly urls: readonly string[];
} {
  return { run: valueOf("r", texts), urls: valuesOf("u", texts).slice(0, MAX_URLS) };
}

/** The URLs whose host appears in one of the multiaddrs. */
export function urlsAt(addresses: readonly string[], urls: readonly string[]): readonly string[] {
  const hosts = new Set(addresses.map((address) => address.split("/")[2]));
  return urls.filter((url) => URL.canParse(url) && hosts.has(new URL(url).hostname.replace(/^\[|\]$/g, "")));
}
