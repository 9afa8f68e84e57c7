import {
  type Clock,
  Emitter,
  type Logger,
  lastingInterfaces,
  type Random,
  repeat,
  type Service,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { DiscoveryStatus } from "../network.ts";
import type { Announcer } from "./announcer.ts";
import type { Browser } from "./browser.ts";
import { type LocalInterface, type ReadInterfaces, usableInterfaces } from "./interfaces.ts";
import { createLink, type Link } from "./link.ts";
import type { MdnsTalk, MdnsTopic } from "./mdns-topic.ts";
import { explainMulticastError } from "./multicast-errors.ts";

export interface MdnsComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Defaults to `lastingInterfaces`. */
  readonly interfaces?: ReadInterfaces;
}

interface LinkState {
  readonly link: Link;
  /** Undefined while the sockets are closed. */
  open?: { readonly announcer: Announcer; readonly browser: Browser } | undefined;
  failure?: string | undefined;
}

/** Node reports no changes of interfaces, so they are polled. */
const RESCAN_INTERVAL_MS = 5_000;

/** Multicast DNS on every interface of this machine. */
export interface Mdns extends Service {
  /** Serves a topic on all present and future interfaces. May be called before `start`. */
  speak(topic: MdnsTopic): MdnsTalk;
  /** The links on which multicast works. */
  links(): readonly Link[];
  /** Calls back when `links` may have changed. */
  observeLinks(listener: () => void): Unsubscribe;
  status(): readonly DiscoveryStatus[];
}

/** Creates multicast DNS. Loads no library and opens no socket before `start`. */
export function mdns(components: MdnsComponents): Mdns {
  return new MdnsLinks(components);
}

/** Keeps an announcer and a browser open for each usable interface. */
class MdnsLinks implements Mdns {
  readonly name = "mdns";
  readonly #components: MdnsComponents;
  readonly #topics = new Set<MdnsTopic>();
  readonly #states = new Map<string, LinkState>();
  readonly #changes: Emitter<void>;
  #ownAddresses: ReadonlySet<string> = new Set();
  #rescanning: Timer | undefined;
  #lastScan: Promise<void> | undefined;
  #wasLoopbackOnly = false;

  constructor(components: MdnsComponents) {
    this.#components = components;
    this.#changes = new Emitter((error) => components.logger.error({ error }, "A listener for mDNS failed"));
  }

  async start(): Promise<void> {
    const { clock, logger } = this.#components;
    await this.#rescan();
    const onError = (error: unknown) => logger.error({ error }, "Could not list the network interfaces");
    const rescan = () => {
      this.#lastScan = this.#rescan().catch(onError);
      return this.#lastScan;
    };
    this.#rescanning = repeat(clock, RESCAN_INTERVAL_MS, rescan, onError);
  }

  async stop(): Promise<void> {
    this.#rescanning?.cancel();
    await this.#lastScan;
    await Promise.all([...this.#states.values()].map(close));
    this.#states.clear();
  }

  links(): readonly Link[] {
    return [...this.#states.values()].flatMap(({ failure, link }) => (failure === undefined ? [link] : []));
  }

  observeLinks(listener: () => void): Unsubscribe {
    return this.#changes.on(listener);
  }

  status(): readonly DiscoveryStatus[] {
    return [...this.#states.values()].map(({ link, failure }) => ({
      ...about(link.local),
      status: failure === undefined ? "active" : "failed",
      reason: failure ?? "",
    }));
  }

  speak(topic: MdnsTopic): MdnsTalk {
    this.#topics.add(topic);
    const refresh = () => {
      if (this.#topics.has(topic)) for (const state of this.#states.values()) serve(state, topic);
    };
    refresh();
    return {
      refresh,
      end: async () => {
        this.#topics.delete(topic);
        const opened = [...this.#states.values()].flatMap(({ open }) => open ?? []);
        for (const { browser } of opened) browser.remove(topic);
        await Promise.all(opened.map(({ announcer }) => announcer.remove(topic)));
      },
    };
  }

  async #rescan(): Promise<void> {
    const { clock, interfaces = lastingInterfaces, logger } = this.#components;
    const usable = usableInterfaces(interfaces());
    this.#ownAddresses = new Set(usable.flatMap(({ addresses }) => addresses));
    // An announcer's addresses are fixed, so any change makes a new link.
    const wanted = new Map(usable.map((local) => [JSON.stringify(local), local]));
    for (const [key, state] of this.#states) {
      if (wanted.has(key)) continue;
      logger.info(about(state.link.local), "A network interface was removed, or its addresses changed");
      this.#states.delete(key);
      await close(state);
      this.#changes.emit();
    }
    for (const [key, local] of wanted) {
      const known = this.#states.get(key);
      // A failed link is reopened, because the cause may be gone. It counts as working once it has sent a query.
      if (known !== undefined && known.failure === undefined) continue;
      const state = known ?? { link: createLink(clock, local, (address) => this.#ownAddresses.has(address)) };
      await close(state);
      await this.#open(state);
      this.#states.set(key, state);
      for (const topic of this.#topics) serve(state, topic);
      if (known !== undefined || state.failure !== undefined) continue;
      logger.info(about(local), "Started mDNS on a network interface");
      this.#changes.emit();
    }
    this.#warnIfLoopbackOnly();
  }

  async #open(state: LinkState): Promise<void> {
    const [{ Announcer }, { Browser }] = await Promise.all([
      import("./announcer.ts"),
      import("./browser.ts"),
    ]);
    try {
      const onSent = (error: Error | undefined) => this.#noteResult(state, error);
      const browser = await Browser.open({ ...this.#components, onSent }, state.link);
      state.open = { browser, announcer: Announcer.open(this.#components, state.link) };
    } catch (error) {
      this.#noteResult(state, error);
    }
  }

  #noteResult(state: LinkState, error: unknown): void {
    const { logger } = this.#components;
    const reason = error === undefined ? undefined : explainMulticastError(error);
    if (reason === state.failure) return;
    state.failure = reason;
    if (reason === undefined) logger.info(about(state.link.local), "mDNS works again on a network interface");
    else logger.warn({ ...about(state.link.local), reason }, "mDNS does not work on a network interface");
    this.#changes.emit();
  }

  #warnIfLoopbackOnly(): void {
    const isLoopbackOnly = [...this.#states.values()].every(({ link }) => link.local.loopback);
    if (isLoopbackOnly && !this.#wasLoopbackOnly) {
      this.#components.logger.warn({}, "mDNS is limited to this machine: only peers on it can be found");
    }
    this.#wasLoopbackOnly = isLoopbackOnly;
  }
}

function serve({ open }: LinkState, topic: MdnsTopic): void {
  open?.browser.add(topic);
  open?.announcer.refresh(topic);
}

async function close(state: LinkState): Promise<void> {
  const { open } = state;
  state.open = undefined;
  await Promise.all([open?.browser.close(), open?.announcer.close()]);
}

function about({ name, address }: LocalInterface): { interface: string; address: string } {
  return { interface: name, address };
}
