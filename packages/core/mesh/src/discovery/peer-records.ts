import { hkdfSync } from "node:crypto";
import { MeshError, multiaddrTextSchema, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DiscoveredPeer } from "../network.ts";
import { valueOf, valuesOf } from "./mdns-records.ts";
import type { Telling } from "./mdns-topic.ts";

/** Keeps the tag apart from all else that is derived from the same secret. */
const DOMAIN = "pi-controller/discovery-tag/1";
const TAG_BYTES = 5;
const TAG = /^[0-9a-f]{10}$/;

/**
 * The tag under which the peers that share a secret find each other: 10 hexadecimal digits. Everybody on the LAN
 * sees it, and learns nothing about the secret from it (HKDF with SHA-256, RFC 5869).
 */
export function discoveryTag(secret: Uint8Array): string {
  return Buffer.from(hkdfSync("sha256", secret, new Uint8Array(), DOMAIN, TAG_BYTES)).toString("hex");
}

/**
 * The DNS-SD service of those who share a tag, as `_pic-1a2b3c4d5e._tcp.local`. RFC 6763 section 7 allows 15
 * characters.
 *
 * @throws MeshError INVALID_ARGUMENT for what is no tag
 */
export function serviceOf(tag: string): string {
  if (!TAG.test(tag)) {
    throw new MeshError("INVALID_ARGUMENT", "A discovery tag must be 10 hexadecimal digits in lower case");
  }
  return `_pic-${tag}._tcp.local`;
}

/** A machine has a few; one packet holds so many. */
export const MAX_ADDRESSES = 16;

const peerSchema = z.object({
  peer: nodeIdSchema,
  addresses: z.array(multiaddrTextSchema).min(1).max(MAX_ADDRESSES),
});

/** What a peer tells of itself: its id and where it can be dialled. */
export function peerTexts(peer: NodeId, addresses: readonly string[]): string[] {
  return [`id=${peer}`, ...addresses.slice(0, MAX_ADDRESSES).map((address) => `a=${address}`)];
}

/** Reads that. @returns undefined for what makes no sense */
export function peerOf({ texts }: Telling): DiscoveredPeer | undefined {
  return peerSchema.safeParse({ peer: valueOf("id", texts), addresses: valuesOf("a", texts) }).data;
}

/** More than one is there for machines with several addresses on one network. */
const MAX_URLS = 4;

/** What a peer tells of its process: which run it is, and where its API answers. */
export function runTexts(run: string, urls: readonly string[]): string[] {
  return [`r=${run}`, ...urls.slice(0, MAX_URLS).map((url) => `u=${url}`)];
}

/** Reads that. */
export function runOf({ texts }: Telling): {
  readonly run: string | undefined;
  readonly urls: readonly string[];
} {
  return { run: valueOf("r", texts), urls: valuesOf("u", texts).slice(0, MAX_URLS) };
}

/** Those URLs that are at one of these multiaddrs. */
export function urlsAt(addresses: readonly string[], urls: readonly string[]): readonly string[] {
  const hosts = new Set(addresses.map((address) => address.split("/")[2]));
  return urls.filter((url) => URL.canParse(url) && hosts.has(new URL(url).hostname.replace(/^\[|\]$/g, "")));
}
