import { BlockList, isIP } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";

/** One address family of a local interface that can be used for multicast. */
export interface LocalInterface {
  /** For example `eth0`. */
  readonly name: string;
  readonly family: "IPv4" | "IPv6";
  /** The source address or, for IPv6, one that other machines can dial. */
  readonly address: string;
  /** All addresses of that interface, of either family. */
  readonly addresses: readonly string[];
  readonly loopback: boolean;
  /** For example `192.168.1.7/24`. IPv6 may have several. */
  readonly networks: readonly string[];
  /** The details of `addresses`, beginning with those of `address`. */
  readonly infos: readonly NetworkInterfaceInfo[];
}

export type ReadInterfaces = () => NodeJS.Dict<NetworkInterfaceInfo[]>;

/** Bounded, because container hosts can have hundreds of interfaces that lead nowhere. */
const MAX_INTERFACES = 32;

/**
 * Lists every IPv4 address of the interfaces that are up, including loopback, where peers on one machine find
 * each other. Also lists each interface with a dialable IPv6 address, which most container interfaces lack.
 */
export function usableInterfaces(interfaces: ReturnType<ReadInterfaces>): LocalInterface[] {
  const all = Object.entries(interfaces).map(([name, infos = []]) => ({ name, infos }));
  // The IPv6 side of a dual-stack interface is the first to be left out.
  const isSecond = ({ family, infos }: LocalInterface) =>
    family === "IPv6" && infos.some((info) => info.family === "IPv4");
  const usable = all.flatMap((each) => [...overIpv4(each), ...overIpv6(each)]);
  return usable
    .sort((one, other) => Number(isSecond(one)) - Number(isSecond(other)))
    .slice(0, MAX_INTERFACES);
}

interface Named {
  readonly name: string;
  readonly infos: readonly NetworkInterfaceInfo[];
}

function overIpv4({ name, infos }: Named): LocalInterface[] {
  const addresses = infos.map(({ address }) => address);
  return infos.flatMap((info) => {
    const { family, address, cidr, internal: loopback } = info;
    if (family !== "IPv4" || cidr === null) return [];
    return [{ name, family, address, addresses, loopback, networks: [cidr], infos: withFirst(info, infos) }];
  });
}

function overIpv6({ name, infos }: Named): LocalInterface[] {
  const dialable = infos.filter(
    ({ family, address, internal }) => family === "IPv6" && !internal && !isLinkLocal(address),
  );
  const [first] = dialable;
  if (first === undefined) return [];
  return [
    {
      name,
      family: "IPv6",
      address: first.address,
      addresses: infos.map(({ address }) => address),
      loopback: false,
      networks: dialable.flatMap(({ cidr }) => cidr ?? []),
      infos: withFirst(first, infos),
    },
  ];
}

function withFirst<T>(first: T, all: readonly T[]): T[] {
  return [first, ...all.filter((each) => each !== first)];
}

/** For IPv6 only. */
export function isLinkLocal(address: string): boolean {
  return /^fe[89ab][0-9a-f]:/i.test(address);
}

/** Tells whether an address is on one of the interface's subnets. */
export function subnetMatcher(local: LocalInterface): (address: string) => boolean {
  const version = local.family === "IPv6" ? 6 : 4;
  const family = local.family === "IPv6" ? "ipv6" : "ipv4";
  const subnets = new BlockList();
  for (const text of local.networks) {
    const [network, prefixBits] = text.split("/");
    subnets.addSubnet(network as string, Number(prefixBits), family);
  }
  return (address) => isIP(address) === version && subnets.check(address, family);
}

/**
 * The origins, without path or credentials, of the URLs that point into the interface's subnets. An
 * unauthenticated announcement could otherwise name any service that this machine can reach.
 */
export function originsOn(local: LocalInterface, urls: readonly string[]): readonly string[] {
  const isInSubnet = subnetMatcher(local);
  return urls.flatMap((text) => {
    const url = URL.parse(text);
    if (url === null || !isInSubnet(url.hostname.replace(/^\[|\]$/g, ""))) return [];
    return /^https?:$/.test(url.protocol) ? [url.origin] : [];
  });
}

/** The TCP port of an HTTP or HTTPS URL. */
export function portOfUrl(text: string): number {
  const { port, protocol } = new URL(text);
  if (port !== "") return Number(port);
  return protocol === "https:" ? 443 : 80;
}

/** How many addresses of a peer are announced or kept: more than a typical machine has. */
export const MAX_ADDRESSES = 16;

/**
 * This peer's addresses that are dialable through the interface: those in its address family, or else those
 * in the other one. On loopback, all addresses are dialable.
 */
export function dialableOn(local: LocalInterface, addresses: readonly string[]): readonly string[] {
  if (local.loopback) return addresses;
  const there = addresses.filter((address) => local.addresses.includes(address.split("/")[2] ?? ""));
  const spoken = there.filter((address) => address.startsWith(local.family === "IPv6" ? "/ip6/" : "/ip4/"));
  return spoken.length > 0 ? spoken : there;
}
