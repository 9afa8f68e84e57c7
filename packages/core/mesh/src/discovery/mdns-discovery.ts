import type { PeerDiscovery, PeerInfo, Startable } from "@libp2p/interface";
import type { mdns as libp2pMdns, MulticastDNSComponents } from "@libp2p/mdns";
import { multiaddr } from "@multiformats/multiaddr";
import {
  backoffMs,
  type Clock,
  Emitter,
  type Logger,
  RateLimiter,
  RecentMap,
  SerialQueue,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";
import { multiaddrTextSchema, type NodeId } from "@pi-controller/schema";
import { withoutPeerId } from "../libp2p/dial-plan.ts";
import { silentLibp2pLogger } from "../libp2p/silent-logger.ts";
import type { DiscoveredPeer, Discovery } from "../network.ts";
import { dialableOn, MAX_ADDRESSES } from "./interfaces.ts";
import { type Link, multicastOptions } from "./link.ts";
import type { Mdns } from "./mdns.ts";
import { serviceName } from "./mdns-topic.ts";

interface Components {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Must be stopped after this service. */
  readonly mdns: Pick<Mdns, "links" | "observeLinks" | "status">;
}

interface Options {
  readonly self: NodeId;
  /** The mesh's `discoveryTag`. */
  readonly tag: string;
}

/** Every peer answers every query, so queries are rare. A peer that starts queries at once, and answers its own query too. */
const QUERY_INTERVAL_MS = 10 * 60_000;
/** That first query can be lost, and the library repeats it only when it is restarted. */
const RESTART_BACKOFF = { initialMs: 1_000, maximumMs: 30_000 } as const;
/** A warning is logged if no peer is found within this time. */
const PATIENCE_MS = 15_000;
const MAX_LOGGED_PEERS = 5_000;
/** Anyone on the LAN can see the tag and forge peers. */
const LOG_RATE = { perSecond: 1, burst: 100, maxSenders: 1 } as const;

/** Finds the peers of one mesh on the local network, with one instance of `@libp2p/mdns` for each link. */
export function mdnsDiscovery({ clock, logger, mdns }: Components, { self, tag }: Options): Discovery {
  const onError = (error: unknown) => logger.error({ error }, "Peer discovery failed");
  const events = new Emitter<DiscoveredPeer>(onError);
  const logged = new RecentMap<NodeId, true>(MAX_LOGGED_PEERS);
  const logRate = new RateLimiter(LOG_RATE);
  const subscriptions = new Subscriptions();
  const queue = new SerialQueue();
  const restartTimer = new SingleTimer(clock, restart);
  let instances: readonly Startable[] = [];
  let ownAddresses: readonly string[] = [];
  let unansweredStarts = 0;
  let isRunning = false;
  return {
    name: "discovery",
    async start() {
      isRunning = true;
      subscriptions.add(
        mdns.observeLinks(onChange),
        clock.setTimer(sayWhetherAlone, PATIENCE_MS),
        restartTimer,
      );
      onChange();
    },
    async stop() {
      isRunning = false;
      subscriptions.end();
      await queue.run(stopInstances);
    },
    announce(addresses) {
      ownAddresses = addresses;
      onChange();
    },
    observe: (listener) => events.on(listener),
    status: () => mdns.status(),
  };

  function onChange(): void {
    unansweredStarts = 0;
    if (isRunning) restartTimer.set(0);
  }

  function restart(): void {
    queue
      .run(async () => {
        const library = await import("@libp2p/mdns");
        await stopInstances();
        if (!isRunning) return;
        restartTimer.ensure(backoffMs(++unansweredStarts, RESTART_BACKOFF));
        instances = mdns.links().map((link) => {
          const instance = createInstance(library.mdns, link, { ownAddresses, self, tag });
          instance.addEventListener("peer", ({ detail }) => onPeer(detail, link));
          return instance;
        });
        await Promise.all(instances.map(async (instance) => instance.start()));
      })
      .catch(onError);
  }

  async function stopInstances(): Promise<void> {
    const running = instances;
    instances = [];
    await Promise.all(running.map(async (instance) => instance.stop()));
  }

  function onPeer({ id, multiaddrs }: PeerInfo, { local }: Link): void {
    const peer = id.toString();
    const addresses = multiaddrs
      .slice(0, MAX_ADDRESSES)
      .map(String)
      .filter((address) => multiaddrTextSchema.safeParse(address).success);
    if (peer === self || addresses.length === 0) return;
    // A restart that a change has asked for is still needed.
    if (unansweredStarts > 0) restartTimer.cancel();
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
        : `No other peers found by mDNS within ${PATIENCE_MS / 1_000} s on ${interfaces}; if multicast is blocked (some Wi-Fi, VLANs, containers), specify a peer with --join`,
    );
  }
}

function createInstance(
  factory: typeof libp2pMdns,
  link: Link,
  { ownAddresses, self, tag }: Options & { readonly ownAddresses: readonly string[] },
): PeerDiscovery & Startable {
  const addresses = dialableOn(link.local, ownAddresses)
    .slice(0, MAX_ADDRESSES)
    .map((address) => multiaddr(`${withoutPeerId(address)}/p2p/${self}`));
  const { ip, ...socketOptions } = multicastOptions(link);
  return factory({
    serviceTag: serviceName(`pic-${tag}`),
    peerName: self,
    interval: QUERY_INTERVAL_MS,
    ip,
    socketOptions,
    // A global address is fine, since only those of this link are announced.
    addressFilter: () => true,
  })({
    logger: silentLibp2pLogger,
    addressManager: { getAddresses: () => addresses } as MulticastDNSComponents["addressManager"],
  }) as PeerDiscovery & Startable;
}
