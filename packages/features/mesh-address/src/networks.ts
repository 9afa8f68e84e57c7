import type { NetworkInterfaceInfo } from "node:os";
import { networksOverlap, tunnelAddresses } from "@pi-controller/runtime";
import { MeshError, mainSiteOf } from "@pi-controller/schema";
import ipaddr from "ipaddr.js";
import type { SharedAddress } from "./root/schemas.ts";

/** An IPv4 network that this machine is attached to. */
export interface OwnNetwork {
  readonly interface: string;
  /** This machine's address in that network. */
  readonly own: string;
  readonly cidr: string;
}

type Interfaces = NodeJS.Dict<NetworkInterfaceInfo[]>;

/** Leaves out virtual addresses, which have no network of their own, and tunnels, where an address cannot move. */
export function ownNetworks(interfaces: Interfaces): readonly OwnNetwork[] {
  const tunnels = tunnelAddresses(interfaces);
  return Object.entries(interfaces).flatMap(([name, infos = []]) =>
    infos.flatMap(({ address, cidr, family, internal }) =>
      family === "IPv4" && !internal && cidr !== null && bitsOf(cidr) < 31 && !tunnels.includes(address)
        ? [{ interface: name, own: address, cidr }]
        : [],
    ),
  );
}

/**
 * The site whose nodes share the address. Another site may use the same range, and have a machine with that address.
 *
 * @param chosen the site at which it was set; if its nodes have been relabelled, the main site takes its place
 * @param sites the site of each member
 */
export function siteOfAddress(chosen: string, sites: readonly string[]): string {
  return sites.includes(chosen) ? chosen : mainSiteOf(sites);
}

/** Finds the network in which `address` is a valid host address. */
export function networkWith(address: string, networks: readonly OwnNetwork[]): OwnNetwork | undefined {
  // The first address names the network, and the last is its broadcast address (RFC 919).
  return networks.find(
    ({ cidr }) =>
      networksOverlap(cidr, address) &&
      address !== ipaddr.IPv4.networkAddressFromCIDR(cidr).toString() &&
      address !== ipaddr.IPv4.broadcastAddressFromCIDR(cidr).toString(),
  );
}

/** @throws MeshError INVALID_ARGUMENT if the address is not a host address in one of this node's networks */
export function requireNetwork(address: string, networks: readonly OwnNetwork[]): OwnNetwork {
  const network = networkWith(address, networks);
  if (network !== undefined) return network;
  const known = networks.map(({ cidr }) => textOf(cidr)).join(", ");
  throw invalidAddress(
    known === ""
      ? "cannot be used: this node is not connected to a network"
      : `must be in one of this node's networks: ${known}`,
  );
}

export function invalidAddress(message: string): MeshError {
  return new MeshError("INVALID_ARGUMENT", `Invalid request: address: ${message}`, {
    fields: [{ field: "address", message }],
  });
}

/** Every node derives the same VRRP router id. Unrelated machines are told apart by their addresses, not by this id. */
export function routerIdOf(address: string): SharedAddress["routerId"] {
  return (Buffer.from(ipaddr.IPv4.parse(address).octets).readUInt32BE() % 255) + 1;
}

function bitsOf(cidr: string): number {
  return Number(cidr.split("/")[1]);
}

function textOf(cidr: string): string {
  return `${ipaddr.IPv4.networkAddressFromCIDR(cidr).toString()}/${bitsOf(cidr)}`;
}
