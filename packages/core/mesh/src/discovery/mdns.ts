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
  EACCES: "this user may not open the port",
  EADDRNOTAVAIL: "the address is no longer on this interface",
  ENODEV: "the interface does not do multicast",
  ENETUNREACH: "there is no route for multicast over this interface",
  EHOSTUNREACH: "there is no route for multicast over this interface",
  ENETDOWN: "the interface is down",
  EPERM: "a firewall on this machine stops multicast",
  ENOBUFS: "the machine has no buffer left for it",
};

export interface MdnsComponents {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** `lastingInterfaces` when left out. */
  readonly interfaces?: ReadInterfaces;
}

export interface MdnsOptions {
  /** 5353 when left out. */
  readonly port?: number;
}

interface Spoken {
  readonly link: MdnsLink;
  failure: string | undefined;
}

const MDNS_PORT = 5353;
/** Interfaces come and go without a word. */
const RESCAN_INTERVAL_MS = 5_000;

/** Multicast DNS on every interface of this machine, for all that is to be spoken of: one socket an interface and family. */
export interface Mdns extends Service {
  /** Speaks of a topic from now on, on all interfaces that there are and will be. May be called before `start`. */
  speak(topic: MdnsTopic): MdnsTalk;
  status(): readonly DiscoveryStatus[];
}

/** Multicast DNS. Nothing is opened before `start`. */
export function mdns(components: MdnsComponents, { port = MDNS_PORT }: MdnsOptions = {}): Mdns {
  const { clock, interfaces = lastingInterfaces, logger } = components;
  const topics = new Set<MdnsTopic>();
  const links = new Map<string, Spoken>();
  let rescanning: Timer | undefined;
  let saidNoInterface = false;
  let running = false;
  return {
    name: "mdns",
    async start() {
      running = true;
      await rescan();
      const onError = (error: unknown) => logger.error({ error }, "Looking for network interfaces failed");
      rescanning = repeat(clock, RESCAN_INTERVAL_MS, rescan, onError);
    },
    async stop() {
      running = false;
      rescanning?.cancel();
      const open = [...links.values()];
      links.clear();
      await Promise.all(open.map(({ link }) => link.close()));
    },
    speak,
    status: () =>
      [...links.values()].map(({ link, failure }) => ({
        ...about(link.local),
        status: failure === undefined ? "active" : "failed",
        reason: failure ?? "",
      })),
  };

  function speak(topic: MdnsTopic): MdnsTalk {
    topics.add(topic);
    const refresh = () => {
      if (topics.has(topic)) for (const { link } of links.values()) link.speak(topic);
    };
    refresh();
    return {
      refresh,
      end: async () => {
        topics.delete(topic);
        await Promise.all([...links.values()].map(({ link }) => link.silence(topic)));
      },
    };
  }

  async function rescan(): Promise<void> {
    const wanted = new Map(
      usableInterfaces(interfaces()).map((local) => [`${local.name} ${local.networks.join()}`, local]),
    );
    for (const [key, { link, failure }] of links) {
      // One that failed is opened anew: what was wrong may be over.
      if (wanted.has(key) && failure === undefined) continue;
      if (!wanted.has(key)) logger.info(about(link.local), "A network interface was removed");
      await link.close();
      if (!wanted.has(key)) links.delete(key);
    }
    for (const [key, local] of wanted) {
      if (!running) return;
      if (links.get(key)?.failure === undefined && links.has(key)) continue;
      await speakOn(key, local);
    }
    sayWhetherCutOff();
  }

  async function speakOn(key: string, local: LocalInterface): Promise<void> {
    const link = new MdnsLink(components, local, port, {
      onFailure: (error) => onFailure(key, error),
      onWorking: () => onWorking(key),
    });
    const known = links.get(key)?.failure;
    links.set(key, { link, failure: known });
    try {
      await link.open();
      if (!running) {
        await link.close();
        return;
      }
      for (const topic of topics) link.speak(topic);
      if (known === undefined) logger.info(about(local), "Speaking mDNS");
      // One that failed before works again when a packet has left.
    } catch (error) {
      onFailure(key, error);
    }
  }

  function onFailure(key: string, error: unknown): void {
    const spoken = links.get(key);
    if (spoken === undefined) return;
    const reason = explainMulticastError(error, port);
    if (spoken.failure !== reason) {
      logger.warn({ ...about(spoken.link.local), reason }, "mDNS does not work on a network interface");
    }
    spoken.failure = reason;
  }

  function onWorking(key: string): void {
    const spoken = links.get(key);
    if (spoken?.failure === undefined) return;
    spoken.failure = undefined;
    logger.info(about(spoken.link.local), "mDNS works again on a network interface");
  }

  function sayWhetherCutOff(): void {
    const cutOff = [...links.values()].every(({ link }) => link.local.loopback);
    if (cutOff && !saidNoInterface) {
      logger.warn({}, "mDNS is limited to this machine: only peers on it can be found");
    }
    saidNoInterface = cutOff;
  }
}

function about({ name, address }: LocalInterface): { interface: string; address: string } {
  return { interface: name, address };
}

/** Why multicast DNS does not work, in a sentence for the log. */
function explainMulticastError(error: unknown, port: number): string {
  const code = errorCode(error) ?? "";
  if (code === "EADDRINUSE") return `UDP port ${port} is taken by a program that does not share it`;
  const reason = REASONS[code];
  return reason === undefined ? errorMessage(error) : `${reason} (${code})`;
}
