import type { PeerDiscovery, PeerInfo, Startable } from "@libp2p/interface";
import type { mdns as libp2pMdns, MulticastDNSComponents } from "@libp2p/mdns";
import { multiaddr } from "@multiformats/multiaddr";
import {
  type Clock,
  Emitter,
  type Logger,
  RateLimiter,
  RecentMap,
  SerialQueue,
  Subscriptions,
} from "@pi-controller/runtime";
import { multiaddrTextSchema, type NodeId } from "@pi-controller/schema";
import { withoutPeerId } from "../libp2p/dial-plan.ts";
import { silentLibp2pLogger } from "../libp2p/silent-logger.ts";
import type { DiscoveredPeer, Discovery } from "../network.ts";
import { dialableOn, MAX_ADDRESSES } from "./interfaces.ts";
import { type Link, multicastOptions } from "./link.ts";
import type { Mdns } from "./mdns.ts";
import { type MdnsTalk, type MdnsTopic, serviceName } from "./mdns-topic.ts";

interface Components {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Must be stopped after this service. */
  readonly mdns: Pick<Mdns, "links" | "observeLinks" | "speak" | "status">;
}

interface Options {
  readonly self: NodeId;
  /** The mesh's `discoveryTag`. */
  readonly tag: string;
}

/** A warning is logged if no other member is found within this time. */
const PATIENCE_MS = 15_000;
const MAX_LOGGED_PEERS = 5_000;
/** Anyone on the LAN can see the tag and forge peers. */
const LOG_RATE = { perSecond: 1, burst: 100, maxSenders: 1 } as const;

/**
 * Finds the peers of one mesh on the local network. On each link, an instance of `@libp2p/mdns` answers queries and hears answers.
 * The link's browser repeats the queries, because the library neither backs off nor counts those of other peers.
 */
export function mdnsDiscovery({ clock, logger, mdns }: Components, { self, tag }: Options): Discovery {
  const onError = (error: unknown) => logger.error({ error }, "Peer discovery failed");
  const events = new Emitter<DiscoveredPeer>(onError);
  const logged = new RecentMap<NodeId, true>(MAX_LOGGED_PEERS);
  const logRate = new RateLimiter(LOG_RATE);
  const subscriptions = new Subscriptions();
  const queue = new SerialQueue();
  const type = `pic-${tag}`;
  const topic: MdnsTopic = { browsed: { type } };
  const instances = new Map<Link, Startable>();
  let ownAddresses: readonly string[] = [];
  /** Defined while this service runs. */
  let talk: MdnsTalk | undefined;
  return {
    name: "discovery",
    async start() {
      talk = mdns.speak(topic);
      const onLinks = () => void queue.run(matchLinks).catch(onError);
      subscriptions.add(mdns.observeLinks(onLinks), clock.setTimer(sayWhetherAlone, PATIENCE_MS));
      onLinks();
    },
    async stop() {
      subscriptions.end();
      const ending = talk?.end();
      talk = undefined;
      await Promise.all([ending, queue.run(matchLinks)]);
    },
    announce(addresses) {
      ownAddresses = addresses;
      if (talk === undefined) return;
      // A new search queries at once, and a peer answers its own query too.
      void talk.end();
      talk = mdns.speak(topic);
    },
    observe: (listener) => events.on(listener),
    status: () => mdns.status(),
  };

  async function matchLinks(): Promise<void> {
    const links = talk === undefined ? [] : mdns.links();
    for (const [link, instance] of instances) {
      if (links.includes(link)) continue;
      instances.delete(link);
      await instance.stop();
    }
    for (const link of links) {
      if (instances.has(link)) continue;
      const library = await import("@libp2p/mdns");
      const instance = createInstance(library.mdns, link, { ownAddresses: () => ownAddresses, self, type });
      instance.addEventListener("peer", ({ detail }) => onPeer(detail, link));
      instances.set(link, instance);
      await instance.start();
    }
  }

  function onPeer({ id, multiaddrs }: PeerInfo, { local }: Link): void {
    const peer = id.toString();
    const addresses = multiaddrs
      .slice(0, MAX_ADDRESSES)
      .map(String)
      .filter((address) => multiaddrTextSchema.safeParse(address).success);
    if (peer === self || addresses.length === 0) return;
    if (!logged.has(peer) && logRate.take("", clock.monotonic()) === 0) {
      logger.info({ interface: local.name, address: local.address, peer, addresses }, "Found a peer by mDNS");
    }
    logged.set(peer, true);
    events.emit({ peer, addresses });
  }

  function sayWhetherAlone(): void {
    if (logged.size > 0) return;
    const working = mdns.status().filter(({ status }) => status === "active");
    const interfaces = working.map((entry) => `${entry.interface} (${entry.address})`).join(", ");
    logger.warn(
      { interfaces: mdns.status() },
      working.length === 0
        ? "mDNS does not work on any network interface, so other peers cannot be found automatically; specify one with --join"
        : `No other members of this mesh found by mDNS within ${PATIENCE_MS / 1_000} s on ${interfaces}; if multicast is blocked (some Wi-Fi, VLANs, containers), specify a peer with --join`,
    );
  }
}

interface InstanceOptions {
  readonly ownAddresses: () => readonly string[];
  readonly self: NodeId;
  readonly type: string;
}

function createInstance(
  factory: typeof libp2pMdns,
  link: Link,
  { ownAddresses, self, type }: InstanceOptions,
): PeerDiscovery & Startable {
  const getAddresses = () =>
    dialableOn(link.local, ownAddresses())
      .slice(0, MAX_ADDRESSES)
      .map((address) => multiaddr(`${withoutPeerId(address)}/p2p/${self}`));
  const { ip, ...socketOptions } = multicastOptions(link);
  return factory({
    serviceTag: serviceName(type),
    peerName: self,
    interval: Number.POSITIVE_INFINITY,
    ip,
    socketOptions,
    // A global address is fine, since only those of this link are announced.
    addressFilter: () => true,
  })({
    logger: silentLibp2pLogger,
    addressManager: { getAddresses } as MulticastDNSComponents["addressManager"],
  }) as PeerDiscovery & Startable;
}
