import {
  type Clock,
  errorCode,
  errorMessage,
  type Logger,
  lastingInterfaces,
  type Random,
  repeat,
  type Service,
  type Timer,
} from "@pi-controller/runtime";
import type { DiscoveryStatus } from "../network.ts";
import { type LocalInterface, type ReadInterfaces, usableInterfaces } from "./interfaces.ts";
import { MdnsLink } from "./mdns-link.ts";
import type { MdnsTalk, MdnsTopic } from "./mdns-topic.ts";

const REASONS: Readonly<Record<string, string>> = {
  EACCES: "this user is not allowed to open the port",
  EADDRNOTAVAIL: "the address is no longer on this interface",
  ENODEV: "the interface does not support multicast",
  ENETUNREACH: "there is no route for multicast over this interface",
  EHOSTUNREACH: "there is no route for multicast over this interface",
  ENETDOWN: "the interface is down",
  EPERM: "a firewall on this machine blocks multicast",
  ENOBUFS: "no buffer space is available",
};

export interface MdnsComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Defaults to `lastingInterfaces`. */
  readonly interfaces?: ReadInterfaces;
}

export interface MdnsOptions {
  /** Defaults to 5353. */
  readonly port?: number;
}

interface LinkState {
  readonly link: MdnsLink;
  failure: string | undefined;
}

const MDNS_PORT = 5353;
/** Node reports no changes of interfaces, so they are polled. */
const RESCAN_INTERVAL_MS = 5_000;

/** Multicast DNS on every interface of this machine. All topics share one socket per interface and IP family. */
export interface Mdns extends Service {
  /** Serves a topic on all present and future interfaces. May be called before `start`. */
  speak(topic: MdnsTopic): MdnsTalk;
  status(): readonly DiscoveryStatus[];
}

/** Creates multicast DNS. Opens no sockets before `start`. */
export function mdns(components: MdnsComponents, { port = MDNS_PORT }: MdnsOptions = {}): Mdns {
  return new MdnsLinks(components, port);
}

/** Keeps one link open for each usable interface. */
class MdnsLinks implements Mdns {
  readonly name = "mdns";
  readonly #components: MdnsComponents;
  readonly #port: number;
  readonly #topics = new Set<MdnsTopic>();
  readonly #links = new Map<string, LinkState>();
  #rescanning: Timer | undefined;
  #wasLoopbackOnly = false;
  #isRunning = false;

  constructor(components: MdnsComponents, port: number) {
    this.#components = components;
    this.#port = port;
  }

  async start(): Promise<void> {
    const { clock, logger } = this.#components;
    this.#isRunning = true;
    await this.#rescan();
    const onError = (error: unknown) => logger.error({ error }, "Could not list the network interfaces");
    this.#rescanning = repeat(clock, RESCAN_INTERVAL_MS, () => this.#rescan(), onError);
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    this.#rescanning?.cancel();
    const open = [...this.#links.values()];
    this.#links.clear();
    await Promise.all(open.map(({ link }) => link.close()));
  }

  status(): readonly DiscoveryStatus[] {
    return [...this.#links.values()].map(({ link, failure }) => ({
      ...about(link.local),
      status: failure === undefined ? "active" : "failed",
      reason: failure ?? "",
    }));
  }

  speak(topic: MdnsTopic): MdnsTalk {
    this.#topics.add(topic);
    const refresh = () => {
      if (this.#topics.has(topic)) for (const { link } of this.#links.values()) link.speak(topic);
    };
    refresh();
    return {
      refresh,
      end: async () => {
        this.#topics.delete(topic);
        await Promise.all([...this.#links.values()].map(({ link }) => link.silence(topic)));
      },
    };
  }

  async #rescan(): Promise<void> {
    const wanted = new Map(
      usableInterfaces((this.#components.interfaces ?? lastingInterfaces)()).map((local) => [
        `${local.name} ${local.networks.join()}`,
        local,
      ]),
    );
    for (const [key, { link, failure }] of this.#links) {
      // A failed link is reopened, because the cause may be gone.
      if (wanted.has(key) && failure === undefined) continue;
      if (!wanted.has(key))
        this.#components.logger.info(about(link.local), "A network interface was removed");
      await link.close();
      if (!wanted.has(key)) this.#links.delete(key);
    }
    for (const [key, local] of wanted) {
      if (!this.#isRunning) return;
      if (this.#links.get(key)?.failure === undefined && this.#links.has(key)) continue;
      await this.#open(key, local);
    }
    this.#warnIfLoopbackOnly();
  }

  async #open(key: string, local: LocalInterface): Promise<void> {
    const link = new MdnsLink(this.#components, local, this.#port, {
      onFailure: (error) => this.#onFailure(key, error),
      onWorking: () => this.#onWorking(key),
    });
    const known = this.#links.get(key)?.failure;
    this.#links.set(key, { link, failure: known });
    try {
      await link.open();
      if (!this.#isRunning) {
        await link.close();
        return;
      }
      for (const topic of this.#topics) link.speak(topic);
      if (known === undefined)
        this.#components.logger.info(about(local), "Started mDNS on a network interface");
      // A link that failed before counts as working once it has sent a packet.
    } catch (error) {
      this.#onFailure(key, error);
    }
  }

  #onFailure(key: string, error: unknown): void {
    const state = this.#links.get(key);
    if (state === undefined) return;
    const reason = explainMulticastError(error, this.#port);
    if (state.failure !== reason) {
      this.#components.logger.warn(
        { ...about(state.link.local), reason },
        "mDNS does not work on a network interface",
      );
    }
    state.failure = reason;
  }

  #onWorking(key: string): void {
    const state = this.#links.get(key);
    if (state?.failure === undefined) return;
    state.failure = undefined;
    this.#components.logger.info(about(state.link.local), "mDNS works again on a network interface");
  }

  #warnIfLoopbackOnly(): void {
    const isLoopbackOnly = [...this.#links.values()].every(({ link }) => link.local.loopback);
    if (isLoopbackOnly && !this.#wasLoopbackOnly) {
      this.#components.logger.warn({}, "mDNS is limited to this machine: only peers on it can be found");
    }
    this.#wasLoopbackOnly = isLoopbackOnly;
  }
}

function about({ name, address }: LocalInterface): { interface: string; address: string } {
  return { interface: name, address };
}

/** Why multicast DNS does not work, in a sentence for the log. */
function explainMulticastError(error: unknown, port: number): string {
  const code = errorCode(error) ?? "";
  if (code === "EADDRINUSE") return `UDP port ${port} is in exclusive use by another program`;
  const reason = REASONS[code];
  return reason === undefined ? errorMessage(error) : `${reason} (${code})`;
}
