import { isIPv4, isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import type { MachineNames } from "@pi-controller/hardware/names";
import { isLoopback, urlHost } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";

/** Where the peer listens, and what its operator calls it. */
export type ReachableConfig = Pick<Config, "listen" | "hostName" | "allowFrom">;

/**
 * The addresses to listen on for peers: all of one family stands for all of the other, too, unless that is named itself.
 * Not where IPv6 is off.
 */
export function meshHosts({ listen }: Pick<Config, "listen">, hasIpv6 = isIpv6On()): readonly string[] {
  if (listen.includes("0.0.0.0") && !listen.some(isIPv6)) return hasIpv6 ? [...listen, "::"] : listen;
  return listen.includes("::") && !listen.some(isIPv4) ? ["0.0.0.0", ...listen] : listen;
}

/**
 * Those of the API: the same, but not where only networks of IPv4 are let in: browsers try IPv6 first, and would be
 * turned away.
 */
export function apiHosts(
  { listen, allowFrom }: Pick<Config, "listen" | "allowFrom">,
  hasIpv6 = isIpv6On(),
): readonly string[] {
  const letsIpv6In = allowFrom.length === 0 || allowFrom.some((network) => network.includes(":"));
  return letsIpv6In ? meshHosts({ listen }, hasIpv6) : listen;
}

function isIpv6On(): boolean {
  return Object.values(networkInterfaces()).some((infos) => infos?.some(({ address }) => isIPv6(address)));
}

/** By what other machines reach a peer, the best first. */
export interface ReachableNames {
  readonly dnsNames: readonly string[];
  /** None that is loopback, link-local, or global of IPv6. */
  readonly ipAddresses: readonly string[];
}

/**
 * Pure: all names and addresses by which other machines may reach this peer: what certificates and the check of the
 * `Host` header go by. Only the configured names when it is there for its own machine alone.
 */
export function reachableNames(config: ReachableConfig, machine: MachineNames): ReachableNames {
  const { listen, hostName } = config;
  const ownNames = listen.every(isLoopback) ? [] : [...machine.answered, ...machine.likely];
  const ipAddresses = [...machine.addresses, ...machine.innerAddresses];
  return {
    dnsNames: [...new Set([...hostName, ...ownNames])],
    // Those of IPv6 that are good on the internet change every day in many homes, and are certified to nobody.
    ipAddresses: ipAddresses.filter(
      (address) => listensOn(config, address) && (!isIPv6(address) || /^f[cd]/i.test(address)),
    ),
  };
}

/**
 * Pure: where another machine opens the page of this peer, the best first: names stay when addresses change. Those that
 * nobody may answer for are left out. Empty when the peer is there for this machine alone.
 */
export function pageUrls(
  config: ReachableConfig & Pick<Config, "port">,
  machine: MachineNames,
): readonly string[] {
  const addresses = machine.addresses.filter((address) => listensOn(config, address));
  if (addresses.length === 0) return [];
  const port = config.port === 443 ? "" : `:${config.port}`;
  return [...new Set([...config.hostName, ...machine.answered, ...addresses.map(urlHost)])].map(
    (host) => `https://${host}${port}`,
  );
}

/** Pure: whether the API answers at an address of this machine. */
export function listensOn(config: Pick<Config, "listen" | "allowFrom">, address: string): boolean {
  // Where there is an address of IPv6, there is IPv6. This is asked with every request: no look at the interfaces.
  const listen = apiHosts(config, true);
  // The wildcard of IPv6 alone takes IPv4, too.
  const takesAll = listen.includes("::") || (!isIPv6(address) && listen.includes("0.0.0.0"));
  return takesAll || listen.includes(address);
}
