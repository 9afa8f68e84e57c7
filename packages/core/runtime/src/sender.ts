import { isIPv6 } from "node:net";

/**
 * An address as it is compared: an IPv4 address inside an IPv6 one (RFC 4291 section 2.5.5.2) as the IPv4 address
 * that it is, without the zone of a link-local one.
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

/**
 * What counts as one sender: an IPv4 address, or the /64 of an IPv6 one, since anyone with one address of it can
 * take 2^64. Not so for link-local addresses: there the /64 is the whole network.
 */
export function senderOf(address: string): string {
  const plain = plainAddress(address);
  if (!isIPv6(plain)) return plain.slice(0, 64);
  const groups = ipv6Groups(plain);
  const hex = groups.map((group) => group.toString(16));
  const isLinkLocal = ((groups[0] ?? 0) & 0xffc0) === 0xfe80;
  return isLinkLocal ? hex.join(":") : `${hex.slice(0, 4).join(":")}::/64`;
}

/** @param address valid. @returns its eight groups of 16 bits */
function ipv6Groups(address: string): number[] {
  // URL writes it in one way only, with an IPv4 tail turned into groups (WHATWG URL, IPv6 serializer).
  const canonical = new URL(`http://[${address}]`).hostname.slice(1, -1);
  const [head = "", tail] = canonical.split("::");
  const parse = (part: string | undefined) =>
    part === undefined || part === "" ? [] : part.split(":").map((group) => Number.parseInt(group, 16));
  const before = parse(head);
  const after = parse(tail);
  return [...before, ...Array<number>(8 - before.length - after.length).fill(0), ...after];
}
