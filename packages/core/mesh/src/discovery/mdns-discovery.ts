import { Emitter, RateLimiter, RecentMap } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DiscoveredPeer, Discovery } from "../network.ts";
import { dialableOn, type LocalInterface, originsOn } from "./interfaces.ts";
import type { Mdns } from "./mdns.ts";
import {
  type Announcement,
  type MdnsTopic,
  type Telling,
  type TopicComponents,
  topicService,
} from "./mdns-topic.ts";
import { peerOf, peerTexts, runOf, runTexts, serviceOf, urlsAt } from "./peer-records.ts";

interface Options {
  readonly self: NodeId;
  /**
   * What the members of the mesh find each other by (see `discoveryTag`), newest first: announced is the newest
   * one alone, looked for are all. None, and nothing is said or asked.
   */
  readonly tags: () => readonly string[];
  /** Detects another machine with this peer's identity. */
  readonly duplicates?: DuplicateIdentityOptions;
}

export interface DuplicateIdentityOptions {
  /** Identifies this run of the process. */
  readonly run: string;
  /** Where this peer's API answers. */
  readonly urls: () => readonly string[];
  /** Called with the API URLs of a machine that announces this peer's identity with another run id. They are unverified. */
  readonly onFound: (urls: readonly string[]) => void;
}

export interface MdnsDiscovery extends Discovery {
  /** To be called when `tags` has changed: says goodbye under the old one, and looks for the new ones at once. */
  retag(): void;
}

/** After this long without an answer it is said that nobody answers. */
const PATIENCE_MS = 15_000;
/** A peer not heard of for so long no longer counts. */
const PEER_LIFETIME_MS = 20 * 60_000;
const MAX_PEERS = 5_000;
/** Everybody on the LAN sees the tag and can make up peers. */
const LOG_RATE = { perSecond: 1, burst: 100, maxSenders: 1 } as const;

/** Finds the peers of one mesh on the local network, by multicast DNS. */
export function mdnsDiscovery(
  { clock, logger, mdns }: TopicComponents & { readonly mdns: Mdns },
  { self, tags, duplicates }: Options,
): MdnsDiscovery {
  const events = new Emitter<DiscoveredPeer>((error) =>
    logger.error({ error }, "A listener of discovery failed"),
  );
  /** When each was heard of last, longest ago first. */
  const lastHeardMs = new RecentMap<NodeId, number>(MAX_PEERS);
  const rate = new RateLimiter(LOG_RATE);
  let ownAddresses: readonly string[] = [];
  const topic: MdnsTopic = {
    browsed: () => tags().map(serviceOf),
    announced,
    heard,
    knownCount,
    // Members that know each other tell who is there; one that has found nobody may be among those without IPv4.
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
      ...(duplicates === undefined ? [] : runTexts(duplicates.run, urlsAt(addresses, duplicates.urls()))),
    ];
    return { service: serviceOf(newest), instance: self, texts };
  }

  function heard(telling: Telling, local: LocalInterface): void {
    const peer = peerOf(telling);
    if (telling.ttlSeconds === 0 || peer === undefined) return;
    if (peer.peer === self) {
      const { run, urls } = runOf(telling);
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
        ? "mDNS does not work on any network interface, so other peers are not found automatically; give one with --join"
        : `No other peers found by mDNS within ${PATIENCE_MS / 1_000} s on ${interfaces}; if multicast is blocked (some Wi-Fi, VLANs, containers), give a peer with --join`,
    );
  }
}
