import { isIP } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import { addressesOf, lookUpHost, type Network, parseJoinTarget } from "@pi-controller/mesh";
import { errorCode, isLoopback, urlHost } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import type { Ports, Stage } from "../stage.ts";

/** The multiaddr of a TCP port on an address of this machine. */
export function multiaddrOf(address: string, port: number): string {
  return `/ip${isIP(address) === 6 ? 6 : 4}/${address}/tcp/${port}`;
}

/** The TCP port in a multiaddr; undefined if it has none. */
export function tcpPortOf(multiaddr: string | undefined): number | undefined {
  const [, port] = /\/tcp\/(\d+)/.exec(multiaddr ?? "") ?? [];
  return port === undefined ? undefined : Number(port);
}

export function portOf(url: string): number {
  return Number(new URL(url).port);
}

/** The ports that a started stage listens on. */
export function portsOf(api: Pick<Stage, "url">, network: Network, config: Pick<Config, "meshPort">): Ports {
  return { port: portOf(api.url()), meshPort: tcpPortOf(network.status().addresses[0]) ?? config.meshPort };
}

/**
 * Derives the URLs of a peer's API from its multiaddrs. Loopback URLs use plain HTTP, because that traffic never leaves
 * the machine.
 */
export function apiUrlsOf(multiaddrs: readonly string[], port: number): readonly string[] {
  const hosts = multiaddrs.flatMap((address) => /^\/ip[46]\/([^/]+)(?:\/|$)/.exec(address)?.[1] ?? []);
  const others = hosts.filter((host) => !isLoopback(host));
  const urls = (others.length > 0 ? others : hosts).map(
    (host) => `${isLoopback(host) ? "http" : "https"}://${urlHost(host)}:${port}`,
  );
  return [...new Set(urls)];
}

/**
 * The MAC addresses of the physical network adapters, without locally administered ones such as those of containers.
 */
export function macAddressesOf(interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): readonly string[] {
  const infos = Object.values(interfaces).flatMap((each) => each ?? []);
  // The second-lowest bit of the first byte marks a locally administered address (IEEE 802).
  const isOfAdapter = ({ internal, mac }: NetworkInterfaceInfo) =>
    !internal && mac !== "00:00:00:00:00:00" && (Number.parseInt(mac.slice(0, 2), 16) & 2) === 0;
  return [...new Set(infos.filter(isOfAdapter).map(({ mac }) => mac))];
}

/**
 * The APIs to which a node with a join token sends its join request: those of the peers in `join`. They are assumed to
 * use the same API port as this peer, as Pis that are set up alike do.
 *
 * @param join the `join` option: multiaddrs, hosts, or hosts with the mesh port
 * @param port this peer's API port; 0 (any free port) says nothing about the others' ports
 * @returns origins such as `https://192.168.1.20:8080`
 * @throws MeshError INVALID_ARGUMENT when an entry of `join` is not an address
 */
export function joinOriginsOf(join: readonly string[], port: number): readonly string[] {
  if (port === 0) return [];
  return [...new Set(join.map((text) => `https://${urlHostOf(text)}:${port}`))];
}

function urlHostOf(text: string): string {
  const target = parseJoinTarget(text);
  return urlHost(target.kind === "host" ? target.host : (target.address.split("/")[2] ?? ""));
}

/**
 * Resolves an address that a user typed to the multiaddrs at which a peer might listen.
 *
 * @param address a multiaddr, host name or IP address, with or without a port
 * @returns an empty list if the name does not resolve
 * @throws MeshError INVALID_ARGUMENT when it is not an address
 */
export async function resolveAddress(address: string): Promise<readonly string[]> {
  const target = parseJoinTarget(address);
  if (target.kind === "address") return addressesOf(target, []);
  try {
    return addressesOf(target, await lookUpHost(target.host));
  } catch (error) {
    // A machine can be registered before its name resolves.
    if (errorCode(error) !== undefined) return [];
    throw error;
  }
}
