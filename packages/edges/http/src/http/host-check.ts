import { isIPv6 } from "node:net";
import { urlHost } from "@pi-controller/runtime";
import { isSameHost, matchesWildcard } from "@pi-controller/schema";
import { normalAddress } from "./connection-info.ts";

const LOOPBACK_NAMES = ["localhost", "127.0.0.1", "[::1]"];

/** @param localAddress the normalized address at which the request arrived */
export type HostCheck = (hostHeader: string | undefined, localAddress: string) => boolean;

/**
 * Creates the check against DNS rebinding. An attacker's page can make its own name resolve to this peer, and would then share
 * the API's origin, but its requests still carry that name. An address cannot be forged in this way, so the one that the client
 * connected to is accepted.
 *
 * @param hosts the addresses that the API listens on
 * @param hostNames this peer's other names, which may be wildcards; called for every request
 * @param reserved the names of apps, which would receive the cookies of a login under that name
 */
export function createHostCheck(
  hosts: readonly string[],
  hostNames: () => readonly string[],
  reserved: () => readonly string[] = () => [],
): HostCheck {
  const known = new Set([...LOOPBACK_NAMES, ...hosts.map(urlHost)].map((name) => name.toLowerCase()));
  return (hostHeader, localAddress) => {
    if (hostHeader === undefined) return false;
    const name = hostNameOf(hostHeader);
    if (known.has(name) || name === urlHost(localAddress)) return true;
    const matches = (own: string) => isSameHost(own, name) || matchesWildcard(own, name);
    return hostNames().some((own) => matches(own.toLowerCase())) && !reserved().includes(name);
  };
}

/** Strips the port from `name:8080` or `[::1]:8080`, and normalizes an IPv6 address. */
export function hostNameOf(hostHeader: string): string {
  const name = hostHeader
    .toLowerCase()
    .replace(/:\d+$/, "")
    .replace(/(?<=[^.])\.$/, "");
  const [, address] = /^\[([0-9a-f:.]+)(?:%[^\]]*)?\]$/.exec(name) ?? [];
  return address !== undefined && isIPv6(address) ? urlHost(normalAddress(address)) : name;
}

interface Sent {
  /** Over TLS, as far as is known. */
  readonly secure: boolean;
  /** `Sec-Fetch-Site`, which pages cannot set. */
  readonly site?: string | readonly string[] | undefined;
}

/**
 * Whether a request comes from a program, or from a page that this peer served. Programs send no `Origin`; browsers always do
 * where it matters.
 */
export function isSameOrigin(
  origin: string | undefined,
  hostHeader: string | undefined,
  { secure, site }: Sent,
): boolean {
  if (origin === undefined) return true;
  if (hostHeader === undefined || !URL.canParse(origin)) return false;
  // Proxies may drop the original scheme and port, but the browser knows them.
  if (site === "same-origin" && new URL(origin).hostname === hostNameOf(hostHeader)) return true;
  // Both sides go through URL, because browsers leave a scheme's default port out of `Origin` and `Host`.
  const own = `${secure ? "https" : "http"}://${hostHeader}`;
  return URL.canParse(own) && new URL(origin).origin === new URL(own).origin;
}
