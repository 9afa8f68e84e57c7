import type { NetworkInterfaceInfo } from "node:os";
import { fieldError, type MeshError } from "@pi-controller/schema";

/** The size of most home networks, which takes a few seconds to scan. */
const LONGEST_PREFIX_BITS = 24;
/** RFC 1918. */
const privateNetworks = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"].map(networkOf);

interface Network {
  readonly first: number;
  readonly last: number;
}

/** @returns this machine's private IPv4 networks, such as `192.168.1.0/24` */
export function privateRanges(interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): string[] {
  const own = Object.values(interfaces).flatMap((infos = []) =>
    infos.flatMap(({ cidr, family, internal }) => (family === "IPv4" && !internal && cidr ? [cidr] : [])),
  );
  const ranges = own.filter((cidr) => privateNetworks.some((network) => contains(network, networkOf(cidr))));
  return [...new Set(ranges.map((cidr) => `${textOf(networkOf(cidr).first)}/${cidr.split("/")[1]}`))];
}

/**
 * Lists the host addresses of a range.
 *
 * @param range such as `192.168.1.0/24`
 * @param own the result of `privateRanges`
 * @throws MeshError INVALID_ARGUMENT if the range is too large, or outside this machine's networks
 */
export function addressesIn(range: string, own: readonly string[]): string[] {
  const network = networkOf(range);
  const bits = Number(range.split("/")[1]);
  if (bits < LONGEST_PREFIX_BITS) throw invalid("must have at most 256 addresses, such as 192.168.1.0/24");
  if (!own.some((each) => contains(networkOf(each), network))) {
    const known = own.length === 0 ? "none" : own.join(", ");
    throw invalid(`must be within one of this node's private networks: ${known}`);
  }
  const all = Array.from({ length: network.last - network.first + 1 }, (_, index) => network.first + index);
  // The first address names the network and the last is for broadcast (RFC 919), except in a /31 or /32 (RFC 3021).
  return (bits < 31 ? all.slice(1, -1) : all).map(textOf);
}

function networkOf(range: string): Network {
  const [address = "", bits = ""] = range.split("/");
  const size = 2 ** (32 - Number(bits));
  const number = address.split(".").reduce((sum, byte) => sum * 256 + Number(byte), 0);
  const first = Math.floor(number / size) * size;
  return { first, last: first + size - 1 };
}

const contains = (outer: Network, inner: Network) => outer.first <= inner.first && inner.last <= outer.last;

const textOf = (address: number) => [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".");

function invalid(message: string): MeshError {
  return fieldError("Invalid request: range", "range", message);
}
