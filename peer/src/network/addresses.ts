import { isIP } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import type { UsedNetwork } from "@pi-controller/firewall";
import { addressesOf, lookUpHost, type Network, parseJoinTarget } from "@pi-controller/mesh";
import { errorCode, isLoopback, urlHost } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import type { Ports, Stage } from "../stage.ts";

/** The multiaddr of a TCP port on an address of this machine. */
export function multiaddrOf(address: string, port: number): string {
  return `/ip${isIP(address) === 6 ? 6 : 4}/${address}/tcp/${port}`;
}

/** The port in a multiaddr over TCP; undefined when there is none. */
export function tcpPortOf(multiaddr: string | undefined): number | undefined {
  const [, port] = /\/tcp\/(\d+)/.exec(multiaddr ?? "") ?? [];
  return port === undefined ? undefined : Number(port);
}

export function portOf(url: string): number {
  return Number(new URL(url).port);
}

/** Where a stage listens, once it is started. */
export function portsOf(api: Pick<Stage, "url">, network: Network, config: Pick<Config, "meshPort">): Ports {
  return { port: portOf(api.url()), meshPort: tcpPortOf(network.status().addresses[0]) ?? config.meshPort };
}

/**
 * Pure: where people find a peer's API, from where other peers find it. This machine itself is served plain HTTP, as
 * there is nobody in between.
 *
 * @param multiaddrs at which the peer can be reached
 */
export function apiUrlsOf(multiaddrs: readonly string[], port: number): readonly string[] {
  const hosts = multiaddrs.flatMap((address) => /^\/ip[46]\/([^/]+)(?:\/|$)/.exec(address)?.[1] ?? []);
  const others = hosts.filter((host) => !isLoopback(host));
  const urls = (others.length > 0 ? others : hosts).map(
    (host) => `${isLoopback(host) ? "http" : "https"}://${urlHost(host)}:${port}`,
  );
  return [...new Set(urls)];
}

/** Pure: ports of a peer that others use, and who may, as its firewall opens them. */
export function portsForOthers(
  { allowFrom, listen, mdns }: Pick<Config, "allowFrom" | "listen" | "mdns">,
  { meshPort, port }: Ports,
): Pick<UsedNetwork, "mdns" | "meshPort" | "page"> {
  const from = allowFrom.length === 0 ? null : allowFrom;
  return { page: listen.every(isLoopback) ? null : { port, from }, meshPort, mdns };
}

/** Pure: of the network adapters of this machine, without those that a program has made up, as for containers. */
export function macAddressesOf(interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): readonly string[] {
  const infos = Object.values(interfaces).flatMap((each) => each ?? []);
  // The second bit says so (IEEE 802).
  const isOfAdapter = ({ internal, mac }: NetworkInterfaceInfo) =>
    !internal && mac !== "00:00:00:00:00:00" && (Number.parseInt(mac.slice(0, 2), 16) & 2) === 0;
  return [...new Set(infos.filter(isOfAdapter).map(({ mac }) => mac))];
}

/**
 * Pure: where a node that carries a join token knocks: at the APIs of the peers that it was told to connect to. They
 * listen for peers where it was told, and for people at the port that this peer is given as well, as on every Pi
 * that is set up alike.
 *
 * @param join as the option: multiaddrs, hosts, or hosts with the mesh port
 * @param port of this peer's own API; 0, which takes any, says nothing of others'
 * @returns origins, as `https://192.168.1.20:8080`
 * @throws MeshError INVALID_ARGUMENT when one of `join` is no address
 */
export function knockOriginsOf(join: readonly string[], port: number): readonly string[] {
  if (port === 0) return [];
  return [...new Set(join.map((text) => `https://${urlHostOf(text)}:${port}`))];
}

function urlHostOf(text: string): string {
  const target = parseJoinTarget(text);
  return urlHost(target.kind === "host" ? target.host : (target.address.split("/")[2] ?? ""));
}

/**
 * Where a peer could be reached at an address that a person gave.
 *
 * @param address a multiaddr, host name or IP address, with or without port
 * @returns multiaddrs; none when the name is not known
 * @throws MeshError INVALID_ARGUMENT when it is no address
 */
export async function resolveAddress(address: string): Promise<readonly string[]> {
  const target = parseJoinTarget(address);
  if (target.kind === "address") return addressesOf(target, []);
  try {
    return addressesOf(target, await lookUpHost(target.host));
  } catch (error) {
    // A machine can be registered before its name is known.
    if (errorCode(error) !== undefined) return [];
    throw error;
  }
}
