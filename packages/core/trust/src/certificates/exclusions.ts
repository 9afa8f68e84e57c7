// Apple's verifier does not intersect permitted subtrees (Security, trust/trustd/nameconstraints.c). A CA's DNS name replaces
// only the root's entry that contains it, and a CA's addresses are added to the root's. Excluded subtrees do accumulate, so each
// CA also excludes everything that the root permits and the CA does not use.
import { normalIp } from "@pi-controller/runtime";
import ipaddr from "ipaddr.js";
import { type CertificateNames, withLoopback } from "./certificate-names.ts";
import { privateNetworks } from "./request-review.ts";
import { unusedDomains } from "./root-constraints.ts";

/** DER bytes for all names and constraints, so that the PEM fits the 8,192 characters that a statement allows. */
const MAX_NAME_BYTES = 5_300;
/** Every node stores every certificate, so a large mesh shares this many bytes of excluded networks among its members. */
const MESH_BYTES = 250_000;
/** Enough for the unused private ranges and two IPv4 addresses. */
const MIN_BYTES = 700;

interface Network {
  readonly bits: 32 | 128;
  readonly first: bigint;
  readonly prefix: number;
}

/**
 * The excluded subtrees of a node's CA. Isolating one IPv6 address takes 121 networks, so with several of them, or in a large
 * mesh, the networks that are least likely to hold another machine are left out.
 *
 * @param names the node's, excluding loopback
 */
export function nodeExclusions(names: CertificateNames, memberCount: number): CertificateNames {
  const permitted = withLoopback(names);
  const dnsNames = unusedDomains(permitted.dnsNames);
  const own = permitted.ipAddresses.map(parseNetwork);
  const networks = privateNetworks
    .flatMap((range) => subtract(parseNetwork(range), own))
    .sort((one, other) => rankOf(one) - rankOf(other));
  // Permitted names appear twice: as constraints and as alternative names.
  const nameBytes = [
    ...[...permitted.dnsNames, ...permitted.dnsNames, ...dnsNames].map((name) => name.length + 4),
    ...[...own, ...own].map(bytesOf),
  ].reduce((sum, bytes) => sum + bytes, 0);
  let room = Math.min(MAX_NAME_BYTES - nameBytes, Math.max(MIN_BYTES, MESH_BYTES / memberCount));
  const ipAddresses: string[] = [];
  for (const network of networks) {
    room -= bytesOf(network);
    if (room < 0) break;
    ipAddresses.push(formatNetwork(network));
  }
  return { dnsNames, ipAddresses };
}

/** The fewest networks that cover all of `network` except `addresses`. */
function subtract(network: Network, addresses: readonly Network[]): Network[] {
  const { bits, first, prefix } = network;
  const size = 1n << BigInt(bits - prefix);
  const inside = addresses.filter(
    (each) => each.bits === bits && each.first >= first && each.first < first + size,
  );
  if (inside.length === 0) return [network];
  if (prefix === bits) return [];
  return [first, first + size / 2n].flatMap((half) =>
    subtract({ bits, first: half, prefix: prefix + 1 }, inside),
  );
}

/**
 * Lower ranks are kept first: whole ranges, then IPv4, then IPv6. Both halves of an IPv6 address are either random, and differ
 * from their neighbours in the first bits, or numbered, and differ in the last.
 */
function rankOf({ bits, prefix }: Network): number {
  if (prefix <= 16) return -2;
  return bits === 32 ? -1 : Math.min(prefix % 64, 64 - (prefix % 64));
}

/** The size of a subtree in DER: an address, a mask and two headers. */
function bytesOf({ bits }: Network): number {
  return bits / 4 + 4;
}

/** @param text a valid address, with or without a prefix length */
function parseNetwork(text: string): Network {
  const [address = "", prefix] = text.split("/");
  const bits = address.includes(":") ? 128 : 32;
  const bytes = Buffer.from(ipaddr.parse(normalIp(address)).toByteArray());
  return { bits, first: BigInt(`0x${bytes.toString("hex")}`), prefix: Number(prefix ?? bits) };
}

function formatNetwork({ bits, first, prefix }: Network): string {
  const bytes = Buffer.from(first.toString(16).padStart(bits / 4, "0"), "hex");
  return `${ipaddr.fromByteArray([...bytes]).toNormalizedString()}/${prefix}`;
}
