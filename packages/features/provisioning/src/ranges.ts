import type { NetworkInterfaceInfo } from "node:os";
import { networksOverlap } from "@pi-controller/runtime";
import { fieldError, type MeshError } from "@pi-controller/schema";
import ipaddr from "ipaddr.js";

/** The size of most home networks, which takes a few seconds to scan. */
const LONGEST_PREFIX_BITS = 24;
/** RFC 1918. */
const PRIVATE_NETWORKS = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];

/** @returns this machine's private IPv4 networks, such as `192.168.1.0/24` */
export function privateRanges(interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): string[] {
  const own = Object.values(interfaces).flatMap((infos = []) =>
    infos.flatMap(({ cidr, family, internal }) => (family === "IPv4" && !internal && cidr ? [cidr] : [])),
  );
  const ranges = own.filter((cidr) => PRIVATE_NETWORKS.some((network) => contains(network, cidr)));
  return [
    ...new Set(
      ranges.map((cidr) => `${ipaddr.IPv4.networkAddressFromCIDR(cidr).toString()}/${bitsOf(cidr)}`),
    ),
  ];
}

/**
 * Lists the host addresses of a range.
 *
 * @param range such as `192.168.1.0/24`
 * @param own the result of `privateRanges`
 * @throws MeshError INVALID_ARGUMENT if the range is too large, or outside this machine's networks
 */
export function addressesIn(range: string, own: readonly string[]): string[] {
  const bits = bitsOf(range);
  if (bits < LONGEST_PREFIX_BITS) throw invalid("must have at most 256 addresses, such as 192.168.1.0/24");
  if (!own.some((each) => contains(each, range))) {
    const known = own.length === 0 ? "none" : own.join(", ");
    throw invalid(`must be within one of this node's private networks: ${known}`);
  }
  const { octets } = ipaddr.IPv4.networkAddressFromCIDR(range);
  // In a range of this size, only the last octet varies.
  const all = Array.from({ length: 2 ** (32 - bits) }, (_, index) =>
    octets.map((octet, place) => (place === 3 ? octet + index : octet)).join("."),
  );
  // The first address names the network and the last is for broadcast (RFC 919), except in a /31 or /32 (RFC 3021).
  return bits < 31 ? all.slice(1, -1) : all;
}

function contains(outer: string, inner: string): boolean {
  return bitsOf(outer) <= bitsOf(inner) && networksOverlap(outer, inner);
}

function bitsOf(cidr: string): number {
  return Number(cidr.split("/")[1]);
}

function invalid(message: string): MeshError {
  return fieldError("Invalid request: range", "range", message);
}
