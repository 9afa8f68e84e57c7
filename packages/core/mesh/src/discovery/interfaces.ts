import { BlockList, isIP } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";

/** An interface of this machine as one family of addresses has it, on which multicast can be spoken. */
export interface LocalInterface {
  /** As `eth0`. */
  readonly name: string;
  readonly family: "IPv4" | "IPv6";
  /** The one that is spoken from, or over IPv6 one that other machines can dial. */
  readonly address: string;
  /** All addresses of that interface, of either family. */
  readonly addresses: readonly string[];
  readonly loopback: boolean;
  /** As `192.168.1.7/24`; over IPv6 there may be several. */
  readonly networks: readonly string[];
  /** Whether this is IPv6 where there is IPv4 as well: peers that have both are met over IPv4, so that little is said here. */
  readonly isSecond: boolean;
}

export type ReadInterfaces = () => NodeJS.Dict<NetworkInterfaceInfo[]>;

/** Most interfaces that are used: machines with containers have hundreds that lead nowhere. */
const MAX_INTERFACES = 32;

/**
 * Every IPv4 address of an interface that is up, loopback included: peers on one machine find each other there. And each
 * interface with an address of IPv6 that can be dialled, which those of containers mostly lack.
 */
export function usableInterfaces(interfaces: ReturnType<ReadInterfaces>): LocalInterface[] {
  const all = Object.entries(interfaces).map(([name, infos = []]) => ({ name, infos }));
  const usable = all.flatMap((each) => [...overIpv4(each), ...overIpv6(each)]);
  return usable.sort((one, other) => Number(one.isSecond) - Number(other.isSecond)).slice(0, MAX_INTERFACES);
}

interface Named {
  readonly name: string;
  readonly infos: readonly NetworkInterfaceInfo[];
}

function overIpv4({ name, infos }: Named): LocalInterface[] {
  const addresses = infos.map(({ address }) => address);
  return infos.flatMap(({ family, address, cidr, internal: loopback }) => {
    if (family !== "IPv4" || cidr === null) return [];
    return [{ name, family, address, addresses, loopback, networks: [cidr], isSecond: false }];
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
      isSecond: infos.some(({ family }) => family === "IPv4"),
    },
  ];
}

function isLinkLocal(address: string): boolean {
  return /^fe[89ab][0-9a-f]:/i.test(address);
}

/**
 * Whether an address is on a network of this interface. A socket of IPv4 hears the packets of all interfaces
 * (IP_MULTICAST_ALL of ip(7)), so that without this each would be answered on each of them.
 */
export function isFrom(local: LocalInterface, source: string): boolean {
  if (isIP(source) !== (local.family === "IPv6" ? 6 : 4)) return false;
  const family = local.family === "IPv6" ? "ipv6" : "ipv4";
  const subnets = new BlockList();
  for (const text of local.networks) {
    const [network, prefixBits] = text.split("/");
    subnets.addSubnet(network as string, Number(prefixBits), family);
  }
  return subnets.check(source, family);
}

/**
 * Those URLs that lead to a machine on the network of the interface, without path and login. What somebody announces who has
 * proven nothing could name any other service that this machine reaches.
 */
export function originsOn(local: LocalInterface, urls: readonly string[]): readonly string[] {
  return urls.flatMap((text) => {
    const url = URL.parse(text);
    if (url === null || !isFrom(local, url.hostname.replace(/^\[|\]$/g, ""))) return [];
    return /^https?:$/.test(url.protocol) ? [url.origin] : [];
  });
}

/**
 * Those of this peer's addresses that a machine on the other side of the interface can dial: of the family that is
 * spoken, or where it listens on none of these, of the other one. Behind loopback is this machine, which can dial all.
 */
export function dialableOn(local: LocalInterface, addresses: readonly string[]): readonly string[] {
  if (local.loopback) return addresses;
  const there = addresses.filter((address) => local.addresses.includes(address.split("/")[2] ?? ""));
  const spoken = there.filter((address) => address.startsWith(local.family === "IPv6" ? "/ip6/" : "/ip4/"));
  return spoken.length > 0 ? spoken : there;
}
