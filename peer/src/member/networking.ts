import type { PeerProtocol } from "@pi-controller/http";
import type { IdentityCheck } from "@pi-controller/identity";
import {
  AddressBook,
  discoveryTag,
  type Gossip,
  type Introduction,
  type Mdns,
  mdnsDiscovery,
  type PendingDiscovery,
  pendingDiscovery,
  RelayingNetwork,
  type RelayMembers,
} from "@pi-controller/mesh";
import { libp2pNetwork } from "@pi-controller/mesh/libp2p";
import type { Service } from "@pi-controller/runtime";
import { networkKeyOf } from "@pi-controller/trust";
import type { Config } from "../config/config.ts";
import type { Component, Platform } from "../context.ts";
import { multiaddrOf } from "../network/addresses.ts";
import { createMulticast } from "../network/multicast.ts";
import { meshHosts } from "../network/reachable-names.ts";
import type { LocalNode } from "./local-node.ts";

export interface NetworkingComponents {
  readonly component: Component;
  readonly openNetwork: Platform["openNetwork"] | undefined;
  /** Limit on inbound connections. */
  readonly maxConnections: number;
  readonly node: Pick<LocalNode, "gater" | "privateKey" | "self" | "trust">;
  /** Called only after the member is assembled. */
  readonly identity: () => Pick<IdentityCheck, "introduction">;
  /** Called only after the member is assembled. */
  readonly members: () => RelayMembers;
}

/** How a member finds and reaches other peers. The mDNS parts are undefined when mDNS is turned off. */
export interface Networking {
  readonly network: RelayingNetwork;
  readonly gossip: Gossip;
  readonly addressBook: AddressBook;
  readonly multicast: Mdns | undefined;
  /** Finds other members. */
  readonly discovery: ReturnType<typeof mdnsDiscovery> | undefined;
  /** Finds unclaimed peers. */
  readonly pendingDiscovery: PendingDiscovery | undefined;
  readonly discoveryServices: readonly Service[];
  /** Lists the request methods and gossip topics that this peer serves. */
  readonly protocols: () => readonly PeerProtocol[];
}

/** Creates a member's libp2p network and mDNS discovery. Opens no sockets. */
export function createNetworking(config: Config, components: NetworkingComponents): Networking {
  const { component, identity, members, openNetwork = libp2pNetwork } = components;
  const { gater, privateKey, self, trust } = components.node;
  const networkKey = networkKeyOf(trust);
  const addressBook = new AddressBook();
  const introduction: Introduction = {
    introduce: (peer, ask) => identity().introduction.introduce(peer, ask),
    answer: (peer, payload) => identity().introduction.answer(peer, payload),
  };
  const libp2p = openNetwork(
    {
      ...component("network"),
      privateKey,
      addressBook,
      gater,
      introduction,
      networkKey,
    },
    {
      listen: meshHosts(config).map((address) => multiaddrOf(address, config.meshPort)),
      meshName: "mesh",
      maxConnections: components.maxConnections,
    },
  );
  const network = new RelayingNetwork({
    ...component("network"),
    direct: libp2p.network,
    circuits: libp2p.circuits,
    gater,
    members: {
      nameOf: (peer) => members().nameOf(peer),
      observe: (listener) => members().observe(listener),
      stateOf: (peer) => members().stateOf(peer),
    },
  });
  const multicast = createMulticast(config, component);
  const discovery =
    multicast &&
    mdnsDiscovery({ ...component("discovery"), mdns: multicast }, { self, tag: discoveryTag(networkKey) });
  const pending = multicast && pendingDiscovery({ ...component("discovery"), mdns: multicast }, { self });
  return {
    network,
    gossip: libp2p.gossip,
    addressBook,
    multicast,
    discovery,
    pendingDiscovery: pending,
    discoveryServices: [multicast, discovery, pending].filter((service) => service !== undefined),
    protocols() {
      const { methods, topics } = libp2p.inventory();
      return [
        ...methods.map((name) => ({ protocol: "request", name, access: "member" }) as const),
        ...topics.map((name) => ({ protocol: "gossip", name, access: "member" }) as const),
      ];
    },
  };
}
