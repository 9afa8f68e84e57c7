import { readFileSync } from "node:fs";
import { isIP, isIPv4, isIPv6 } from "node:net";
import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import ipaddr from "ipaddr.js";

const TAILSCALE_PREFIX = "fd7a:115c:a1e0:";

/**
 * Prepares an address for comparison: unwraps an IPv4-mapped IPv6 address (RFC 4291 section 2.5.5.2), and removes the
 * zone of a link-local address.
 */
export function plainAddress(address: string): string {
  const [withoutZone = ""] = address.split("%");
  if (!isIPv6(withoutZone)) return withoutZone;
  const parsed = parseIpv6(withoutZone);
  return parsed.isIPv4MappedAddress() ? parsed.toIPv4Address().toString() : withoutZone;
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
  const parsed = parseIpv6(plain);
  const full = parsed.toNormalizedString();
  if (parsed.range() === "linkLocal" || full.startsWith(TAILSCALE_PREFIX)) return full;
  return `${full.split(":", 4).join(":")}::/64`;
}

/** Whether two networks in CIDR notation have an address in common. Takes single addresses too. False for any other text. */
export function networksOverlap(one: string, other: string): boolean {
  const [a, b] = [parseNetwork(one), parseNetwork(other)];
  if (a === undefined || a[0].kind() !== b?.[0].kind()) return false;
  return a[0].match(b[0], Math.min(a[1], b[1]));
}

/** `isIP` decides what an address is, because ipaddr.js also takes forms such as `127.1` and `0x7f000001`. */
function parseNetwork(text: string): [ipaddr.IPv4 | ipaddr.IPv6, number] | undefined {
  const [address = "", prefixLength] = text.split("/");
  if (isIP(address) === 0 || !ipaddr.isValid(address)) return undefined;
  const bits = isIPv4(address) ? 32 : 128;
  return [ipaddr.parse(address), Math.min(bits, Number(prefixLength ?? bits))];
}

/** Normalised first, because ipaddr.js would take `::127.0.0.1` for the IPv4-mapped `::ffff:127.0.0.1`. */
function parseIpv6(address: string): ipaddr.IPv6 {
  return ipaddr.IPv6.parse(normalIp(address));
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
    const bytes = [...Buffer.from(digits, "hex")];
    return bytes.length === 16 ? [ipaddr.fromByteArray(bytes).toString()] : [];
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
