import {
  type Clock,
  Emitter,
  type Logger,
  RateLimiter,
  RecentMap,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { DiscoveredPeer, Discovery, DiscoveryStatus } from "../network.ts";
import { dialableOn, type LocalInterface, originsOn } from "./interfaces.ts";
import type { Mdns } from "./mdns.ts";
import type { Announcement, MdnsTalk, MdnsTopic, Telling } from "./mdns-topic.ts";
import { peerOf, peerTexts, runOf, runTexts, serviceOf, urlsAt } from "./peer-records.ts";

interface Components {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Has to be started, and stopped after this. */
  readonly mdns: Mdns;
}

interface Options {
  readonly self: NodeId;
  /**
   * What the members of the mesh find each other by (see `discoveryTag`), newest first: announced is the newest
   * one alone, looked for are all. None, and nothing is said or asked.
   */
  readonly tags: () => readonly string[];
  /** Finds another machine that has this peer's identity, too. */
  readonly double?: DoubleOptions;
}

export interface DoubleOptions {
  /** Names this run of the process. */
  readonly run: string;
  /** Where this peer's API answers. */
  readonly urls: () => readonly string[];
  /** Told where the API of a machine nearby answers that says to be this peer in another run. Nothing of it is proven. */
  readonly heard: (urls: readonly string[]) => void;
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

/** Finds the peers of a mesh on the local network. */
class MeshDiscovery implements MdnsDiscovery, MdnsTopic {
  readonly name = "discovery";
  readonly #components: Components;
  readonly #options: Options;
  readonly #events: Emitter<DiscoveredPeer>;
  /** When each was heard of last, longest ago first. */
  readonly #heardMs = new RecentMap<NodeId, number>(MAX_PEERS);
  readonly #rate = new RateLimiter(LOG_RATE);
  #addresses: readonly string[] = [];
  #talk: MdnsTalk | undefined;
  #patience: Timer | undefined;

  constructor(components: Components, options: Options) {
    this.#components = components;
    this.#options = options;
    this.#events = new Emitter((error) =>
      components.logger.error({ error }, "A listener of discovery failed"),
    );
  }

  async start(): Promise<void> {
    const { clock, mdns } = this.#components;
    this.#talk = mdns.speak(this);
    this.#patience = clock.setTimer(() => this.#sayWhetherAlone(), PATIENCE_MS);
  }

  async stop(): Promise<void> {
    this.#patience?.cancel();
    await this.#talk?.end();
    this.#talk = undefined;
  }

  announce(addresses: readonly string[]): void {
    this.#addresses = addresses;
    this.#talk?.refresh();
  }

  retag(): void {
    this.#talk?.refresh();
  }

  observe(listener: (peer: DiscoveredPeer) => void): Unsubscribe {
    return this.#events.on(listener);
  }

  status(): readonly DiscoveryStatus[] {
    return this.#components.mdns.status();
  }

  browsed(): readonly string[] {
    return this.#options.tags().map(serviceOf);
  }

  announced(local: LocalInterface): Announcement | undefined {
    const [newest] = this.#options.tags();
    const addresses = dialableOn(local, this.#addresses);
    if (newest === undefined || addresses.length === 0) return undefined;
    const { double, self } = this.#options;
    const texts = [
      ...peerTexts(self, addresses),
      ...(double === undefined ? [] : runTexts(double.run, urlsAt(addresses, double.urls()))),
    ];
    return { service: serviceOf(newest), instance: self, texts };
  }

  heard(telling: Telling, local: LocalInterface): void {
    const peer = peerOf(telling);
    if (telling.ttlSeconds === 0 || peer === undefined) return;
    const { double, self } = this.#options;
    if (peer.peer === self) {
      const { run, urls } = runOf(telling);
      if (double !== undefined && run !== undefined && run !== double.run) {
        double.heard(originsOn(local, urls));
      }
      return;
    }
    const { clock, logger } = this.#components;
    const nowMs = clock.monotonic();
    const isNew = !this.#heardMs.has(peer.peer);
    this.#heardMs.set(peer.peer, nowMs);
    if (isNew && this.#rate.take("", nowMs) === 0) {
      const { name, address } = local;
      logger.info({ interface: name, address, ...peer }, "Found a peer by mDNS");
    }
    this.#events.emit(peer);
  }

  /** Members that know each other tell who is there; one that has found nobody may be among those without IPv4. */
  asksSecond(): boolean {
    return this.knownCount() === 0;
  }

  knownCount(): number {
    const oldestMs = this.#components.clock.monotonic() - PEER_LIFETIME_MS;
    for (const [peer, heardMs] of this.#heardMs) {
      if (heardMs >= oldestMs) break;
      this.#heardMs.delete(peer);
    }
    return this.#heardMs.size;
  }

  #sayWhetherAlone(): void {
    if (this.#heardMs.size > 0 || this.#options.tags().length === 0) return;
    const working = this.status().filter(({ status }) => status === "active");
    const interfaces = working.map((entry) => `${entry.interface} (${entry.address})`).join(", ");
    this.#components.logger.warn(
      { interfaces: this.status() },
      working.length === 0
        ? "mDNS does not work on any network interface, so other peers are not found automatically; give one with --join"
        : `No other peers found by mDNS within ${PATIENCE_MS / 1_000} s on ${interfaces}; if multicast is blocked (some Wi-Fi, VLANs, containers), give a peer with --join`,
    );
  }
}

/** Discovery of the peers of one mesh by multicast DNS. */
export function mdnsDiscovery(components: Components, options: Options): MdnsDiscovery {
  return new MeshDiscovery(components, options);
}
