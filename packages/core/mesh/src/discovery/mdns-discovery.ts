import { Emitter, RateLimiter, RecentMap } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DiscoveredPeer, Discovery } from "../network.ts";
import { dialableOn, type LocalInterface, originsOn } from "./interfaces.ts";
import type { Mdns } from "./mdns.ts";
import {
  type Announcement,
  type MdnsTopic,
  type ReceivedAnnouncement,
  type TopicComponents,
  topicService,
} from "./mdns-topic.ts";
import { libp2pTexts, peerOf, peerTexts, runOf, runTexts, serviceOf, urlsAt } from "./peer-records.ts";

interface Options {
  readonly self: NodeId;
  /**
   * The mesh's discovery tags (see `discoveryTag`), newest first. Only the newest is announced, but all are
   * browsed. If empty, nothing is announced or queried.
   */
  readonly tags: () => readonly string[];
  /** Detects another machine with this peer's identity. */
  readonly duplicates?: DuplicateIdentityOptions;
}

export interface DuplicateIdentityOptions {
  /** Identifies this run of the process. */
  readonly run: string;
  /** The URLs of this peer's API. */
  readonly urls: () => readonly string[];
  /** Called with the API URLs of a machine that announces this peer's identity with another run id. They are unverified. */
  readonly onFound: (urls: readonly string[]) => void;
}

export interface MdnsDiscovery extends Discovery {
  /** Call when `tags` changes. Sends a goodbye for the old tag and queries the new ones at once. */
  retag(): void;
}

/** A warning is logged if no peer is found within this time. */
const PATIENCE_MS = 15_000;
/** A peer expires after this long without an announcement. */
const PEER_LIFETIME_MS = 20 * 60_000;
const MAX_PEERS = 5_000;
/** Anyone on the LAN can see the tag and forge peers. */
const LOG_RATE = { perSecond: 1, burst: 100, maxSenders: 1 } as const;

/** Finds the peers of one mesh on the local network, by multicast DNS. */
export function mdnsDiscovery(
  { clock, logger, mdns }: TopicComponents & { readonly mdns: Mdns },
  { self, tags, duplicates }: Options,
): MdnsDiscovery {
  const events = new Emitter<DiscoveredPeer>((error) =>
    logger.error({ error }, "A discovery listener failed"),
  );
  /** When each peer was last seen, oldest first. */
  const lastHeardMs = new RecentMap<NodeId, number>(MAX_PEERS);
  const rate = new RateLimiter(LOG_RATE);
  let ownAddresses: readonly string[] = [];
  const topic: MdnsTopic = {
    browsed: () => tags().map(serviceOf),
    announced,
    heard,
    knownCount,
    // Members tell a newcomer of all others.
    answersAtLeisure: true,
    // Connected members learn of others from each other. A peer that has found none may be among IPv6-only
    // peers.
    asksSecond: () => knownCount() === 0,
  };
  const { refresh, ...service } = topicService("discovery", { mdns }, topic, (subscriptions) =>
    subscriptions.add(clock.setTimer(sayWhetherAlone, PATIENCE_MS)),
  );
  return {
    ...service,
    announce(addresses) {
      ownAddresses = addresses;
      refresh();
    },
    retag: refresh,
    observe: (listener) => events.on(listener),
    status: () => mdns.status(),
  };

  function announced(local: LocalInterface): Announcement | undefined {
    const [newest] = tags();
    const addresses = dialableOn(local, ownAddresses);
    if (newest === undefined || addresses.length === 0) return undefined;
    const texts = [
      ...peerTexts(self, addresses),
      ...libp2pTexts(self, addresses),
      ...(duplicates === undefined ? [] : runTexts(duplicates.run, urlsAt(addresses, duplicates.urls()))),
    ];
    return { service: serviceOf(newest), instance: self, texts };
  }

  function heard(received: ReceivedAnnouncement, local: LocalInterface): void {
    const peer = peerOf(received);
    if (received.ttlSeconds === 0 || peer === undefined) return;
    if (peer.peer === self) {
      const { run, urls } = runOf(received);
      if (duplicates !== undefined && run !== undefined && run !== duplicates.run) {
        duplicates.onFound(originsOn(local, urls));
      }
      return;
    }
    const nowMs = clock.monotonic();
    const isNew = !lastHeardMs.has(peer.peer);
    lastHeardMs.set(peer.peer, nowMs);
    if (isNew && rate.take("", nowMs) === 0) {
      const { name, address } = local;
      logger.info({ interface: name, address, ...peer }, "Found a peer by mDNS");
    }
    events.emit(peer);
  }

  function knownCount(): number {
    const oldestMs = clock.monotonic() - PEER_LIFETIME_MS;
    for (const [peer, heardMs] of lastHeardMs) {
      if (heardMs >= oldestMs) break;
      lastHeardMs.delete(peer);
    }
    return lastHeardMs.size;
  }

  function sayWhetherAlone(): void {
    if (lastHeardMs.size > 0 || tags().length === 0) return;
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
