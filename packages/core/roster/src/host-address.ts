/** Limit on a node's addresses in the roster. A machine with containers may have hundreds. */
export const MAX_ADDRESSES = 32;

/**
 * Extracts and normalises the host, so that manually registered and self-announced addresses compare equal.
 *
 * @param address a multiaddr, a host name or an IP address, with or without a port
 * @returns a lower-case host name or an IP address
 */
export function hostOf(address: string): string {
  const host = address.startsWith("/") ? (address.split("/")[2] ?? "") : withoutPort(address);
  return host.toLowerCase();
}

function withoutPort(address: string): string {
  const bracketed = /^\[([^\]]+)\]/.exec(address);
  if (bracketed?.[1] !== undefined) return bracketed[1];
  // More than one colon is an IPv6 address without a port.
  const [host = "", , more] = address.split(":");
  return more === undefined ? host : address;
}

/**
 * The addresses that other peers can use. Link-local ones are dropped, since they need an interface name (RFC 4007).
 * Loopback ones are kept only if there are no others, as for peers on one machine.
 */
export function addressesForOthers(addresses: readonly string[]): string[] {
  const global = addresses.filter((address) => !isLinkLocalHost(hostOf(address)));
  const routable = global.filter((address) => !isLoopbackHost(hostOf(address)));
  return (routable.length > 0 ? routable : global).slice(0, MAX_ADDRESSES);
}

function isLinkLocalHost(host: string): boolean {
  return /^fe[89ab][0-9a-f]:/.test(host);
}

/** @param host as returned by `hostOf` */
export function isLoopbackHost(host: string): boolean {
  return host === "localhost" || host === "::1" || host.startsWith("127.");
}
