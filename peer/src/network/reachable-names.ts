import { isIPv4, isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import type { MachineNames } from "@pi-controller/hardware/names";
import { isLoopback, urlHost } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import { configuredNames, type NameSettings } from "./configured-names.ts";

/** The settings that determine a peer's addresses and host names. */
export type ReachableConfig = Pick<Config, "listen" | "allowFrom"> & NameSettings;

/**
 * The addresses on which to listen for peers. A wildcard of one IP family implies that of the other, unless the other
 * family is listed explicitly or IPv6 is disabled.
 */
export function meshHosts({ listen }: Pick<Config, "listen">, hasIpv6 = isIpv6On()): readonly string[] {
  if (listen.includes("0.0.0.0") && !listen.some(isIPv6)) return hasIpv6 ? [...listen, "::"] : listen;
  return listen.includes("::") && !listen.some(isIPv4) ? ["0.0.0.0", ...listen] : listen;
}

/**
 * The addresses on which the API listens. Like `meshHosts`, but IPv6 is not implied if only IPv4 networks are allowed:
 * browsers try IPv6 first, and would be rejected.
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

/** The names and addresses under which other machines reach a peer, best first. */
export interface ReachableNames {
  readonly dnsNames: readonly string[];
  /** Excludes loopback, link-local and global IPv6 addresses. */
  readonly ipAddresses: readonly string[];
}

/**
 * All names and addresses under which other machines may reach this peer, for certificates and the check of the `Host`
 * header. Only the configured names if the peer listens on loopback alone.
 */
export function reachableNames(config: ReachableConfig, machine: MachineNames): ReachableNames {
  const { listen } = config;
  const ownNames = listen.every(isLoopback) ? [] : [...machine.answered, ...machine.likely];
  const ipAddresses = [...machine.addresses, ...machine.innerAddresses];
  return {
    dnsNames: [...new Set([...configuredNames(config), ...ownNames])],
    // Global IPv6 addresses change daily in many homes, so they are left out of certificates.
    ipAddresses: ipAddresses.filter(
      (address) => listensOn(config, address) && (!isIPv6(address) || /^f[cd]/i.test(address)),
    ),
  };
}

/**
 * The URLs at which other machines open this peer's web UI. Names come first, because they outlast addresses; names
 * that may not resolve are left out. Empty if the peer listens on loopback alone.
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

/** Whether the API listens on this address of the machine. */
export function listensOn(config: Pick<Config, "listen" | "allowFrom">, address: string): boolean {
  // This runs for every request, so it does not query the interfaces: an IPv6 address proves that IPv6 is enabled.
  const listen = apiHosts(config, true);
  // The IPv6 wildcard accepts IPv4 connections, too.
  const takesAll = listen.includes("::") || (!isIPv6(address) && listen.includes("0.0.0.0"));
  return takesAll || listen.includes(address);
}
