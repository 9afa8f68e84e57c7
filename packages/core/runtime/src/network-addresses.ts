import { readFileSync } from "node:fs";
import { isIPv4, isIPv6 } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";

/**
 * Prepares an address for comparison: unwraps an IPv4-mapped IPv6 address (RFC 4291 section 2.5.5.2), and removes the
 * zone of a link-local address.
 */
export function plainAddress(address: string): string {
  const [withoutZone = ""] = address.split("%");
  if (!isIPv6(withoutZone)) return withoutZone;
  const groups = ipv6Groups(withoutZone);
  if (!groups.slice(0, 5).every((group) => group === 0) || groups[5] !== 0xffff) return withoutZone;
  return groups
    .slice(6)
    .flatMap((group) => [group >> 8, group & 0xff])
    .join(".");
}

/** Formats an IPv6 address as in RFC 5952, and returns anything else unchanged. @param address without a zone */
export function normalIp(address: string): string {
  return isIPv6(address) ? new URL(`http://[${address}]`).hostname.slice(1, -1) : address;
}

/** @param address an IP address in its normal form */
export function isLoopback(address: string): boolean {
  return address === "::1" || (isIPv4(address) && address.startsWith("127."));
}

/** Formats a host for a URL, with an IPv6 address in brackets. */
export function urlHost(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}

/**
 * The key under which a client is rate-limited: its IPv4 address, or its IPv6 /64, since one host can use all 2^64
 * addresses in that. Link-local and Tailscale addresses count individually, because their /64 is the whole network.
 */
export function senderOf(address: string): string {
  const plain = plainAddress(address);
  if (!isIPv6(plain)) return plain.slice(0, 64);
  const groups = ipv6Groups(plain);
  const hex = groups.map((group) => group.toString(16));
  const isLinkLocal = ((groups[0] ?? 0) & 0xffc0) === 0xfe80;
  const isTailscale = hex.slice(0, 3).join(":") === "fd7a:115c:a1e0";
  return isLinkLocal || isTailscale ? hex.join(":") : `${hex.slice(0, 4).join(":")}::/64`;
}

/** @param address a valid IPv6 address. @returns its eight groups of 16 bits */
function ipv6Groups(address: string): number[] {
  // URL normalises the address, with an IPv4 tail turned into groups (WHATWG URL, IPv6 serializer).
  const [head = "", tail] = normalIp(address).split("::");
  const parse = (part: string | undefined) =>
    part === undefined || part === "" ? [] : part.split(":").map((group) => Number.parseInt(group, 16));
  const before = parse(head);
  const after = parse(tail);
  return [...before, ...Array<number>(8 - before.length - after.length).fill(0), ...after];
}

/** A line for each address: 32 hexadecimal digits, index, prefix length, scope, flags, interface. */
const IPV6_ADDRESSES = "/proc/self/net/if_inet6";
/**
 * Temporary (RFC 8981), taken by another machine, deprecated, or not yet checked: `IFA_F_*` of
 * linux/if_addr.h.
 */
const PASSING_FLAGS = 0x01 | 0x08 | 0x20 | 0x40;

/**
 * This machine's addresses that should not be advertised: temporary, deprecated and tentative IPv6 addresses, and virtual
 * addresses, which can move to another machine at any time.
 */
export function transientAddresses(interfaces = networkInterfaces()): ReadonlySet<string> {
  const virtual = virtualAddressesIn(interfaces);
  try {
    return new Set([...virtual, ...transientAddressesIn(readFileSync(IPV6_ADDRESSES, "latin1"))]);
  } catch {
    // Not Linux, or IPv6 is disabled.
    return new Set(virtual);
  }
}

/** This machine's addresses on Docker's bridges. Only its own containers reach them, and other machines have the same ones. */
export function dockerAddresses(interfaces = networkInterfaces()): readonly string[] {
  return Object.entries(interfaces)
    .filter(([name]) => /^(?:docker0|br-[0-9a-f]{12})$/.test(name))
    .flatMap(([, infos = []]) => infos.map(({ address }) => address));
}

/** Like `dockerAddresses`, but also those of Podman and of Kubernetes' pod networks. */
export function containerAddresses(interfaces = networkInterfaces()): readonly string[] {
  return Object.entries(interfaces)
    .filter(([name]) => /^(?:cni|flannel|podman|cilium_|kube-|vxlan\.calico)/.test(name))
    .flatMap(([, infos = []]) => infos.map(({ address }) => address))
    .concat(dockerAddresses(interfaces));
}

/** This machine's addresses on tunnels, such as those of WireGuard and Tailscale, which have no MAC address. */
export function tunnelAddresses(interfaces = networkInterfaces()): readonly string[] {
  return Object.values(interfaces)
    .flatMap((infos = []) => infos)
    .filter(({ internal, mac }) => !internal && mac === "00:00:00:00:00:00")
    .map(({ address }) => address);
}

/**
 * Whether this machine has an address that leads to other machines. Link-local addresses, tunnels and the bridges of
 * containers do not count, because they exist without a router. Node does not list interfaces that have no carrier.
 */
export function hasUsableAddress(interfaces = lastingInterfaces()): boolean {
  const local = new Set([...containerAddresses(interfaces), ...tunnelAddresses(interfaces)]);
  return Object.values(interfaces)
    .flatMap((infos = []) => infos)
    .some(
      ({ address, internal }) => !internal && !local.has(address) && !/^(?:169\.254\.|fe80:)/.test(address),
    );
}

/** Finds /32 addresses on an interface that also has a subnet, which is how programs such as keepalived add virtual ones. */
export function virtualAddressesIn(interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): readonly string[] {
  return Object.values(interfaces).flatMap((infos = []) => {
    const own = infos.filter(({ family, internal }) => family === "IPv4" && !internal);
    const virtual = own.filter(({ cidr }) => cidr?.endsWith("/32"));
    return virtual.length === own.length ? [] : virtual.map(({ address }) => address);
  });
}

/** Finds the short-lived IPv6 addresses in Linux's list, and formats them as in RFC 5952. */
export function transientAddressesIn(list: string): ReadonlySet<string> {
  const addresses = list.split("\n").flatMap((line) => {
    const [digits = "", , , , flags = ""] = line.trim().split(/\s+/);
    if ((Number.parseInt(flags, 16) & PASSING_FLAGS) === 0) return [];
    const groups = digits.match(/[0-9a-f]{4}/gi) ?? [];
    return groups.length === 8 ? [new URL(`http://[${groups.join(":")}]`).hostname.slice(1, -1)] : [];
  });
  return new Set(addresses);
}

/** The result of `os.networkInterfaces`, without `transientAddresses`. */
export function lastingInterfaces(): NodeJS.Dict<NetworkInterfaceInfo[]> {
  const interfaces = networkInterfaces();
  const transient = transientAddresses(interfaces);
  const all = Object.entries(interfaces);
  return Object.fromEntries(
    all.map(([name, infos]) => [name, infos?.filter(({ address }) => !transient.has(address))]),
  );
}
