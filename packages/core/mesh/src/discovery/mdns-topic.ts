import { type Clock, type Logger, type Service, Subscriptions } from "@pi-controller/runtime";
import type { LocalInterface } from "./interfaces.ts";
import type { Texts } from "./texts.ts";

/** The longest time for which an announcement is believed, whatever its TTL. A machine that loses power sends no goodbye. */
export const TTL_SECONDS = 120;
/** At least two queries per TTL, so that one lost packet expires nothing. */
export const QUERY_INTERVAL_MS = 45_000;

/** The DNS-SD name of a service type, such as `_pic-host._tcp.local`. RFC 6763 section 7 allows a type 15 characters. */
export function serviceName(type: string): string {
  return `_${type}._tcp.local`;
}

/** One instance of a DNS-SD service, with its metadata. */
export interface Announcement {
  /** For example `pic-host`. */
  readonly type: string;
  /** 63 bytes at most. It gets a number if another machine has it. */
  readonly instance: string;
  readonly port: number;
  readonly texts: Texts;
  /** A host name that the peer also answers for, with its addresses on the interface. */
  readonly host?: { readonly name: string; readonly addresses: readonly string[] };
}

/** A received announcement of one instance. Unauthenticated: anyone on the network can forge it. */
export interface ReceivedAnnouncement {
  readonly texts: Texts;
  /** Time to live in seconds; 0 for a goodbye. */
  readonly ttlSeconds: number;
}

export interface Browsed {
  readonly type: string;
  /** Queries only for this instance. The others are still heard. */
  readonly instance?: string;
  /** The interval that queries slow down to. Defaults to `QUERY_INTERVAL_MS`. */
  readonly intervalMs?: number;
}

/** One use of multicast DNS: what to query, what to announce and how to handle responses. */
export interface MdnsTopic {
  readonly browsed?: Browsed;
  /** The announcement for an interface, if any. */
  announced?(local: LocalInterface): Announcement | undefined;
  /** Called for each announcement of the browsed type. Must not throw. */
  heard?(received: ReceivedAnnouncement, local: LocalInterface): void;
}

/** A handle to an active topic. */
export interface MdnsTalk {
  /** Call when the announcement changes. */
  refresh(): void;
  /** Sends a goodbye and stops. */
  end(): Promise<void>;
}

export interface TopicComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Must be started, and must be stopped after this service. */
  readonly mdns: { speak(topic: MdnsTopic): MdnsTalk };
}

/**
 * A service that keeps a topic active while it runs. `refresh` does nothing at other times.
 *
 * @param begin adds subscriptions with the same lifetime
 */
export function topicService(
  name: string,
  { mdns }: Pick<TopicComponents, "mdns">,
  topic: MdnsTopic,
  begin?: (subscriptions: Subscriptions) => void,
): Service & { readonly refresh: () => void } {
  const subscriptions = new Subscriptions();
  let talk: MdnsTalk | undefined;
  return {
    name,
    async start() {
      talk = mdns.speak(topic);
      begin?.(subscriptions);
    },
    async stop() {
      subscriptions.end();
      await talk?.end();
      talk = undefined;
    },
    refresh: () => talk?.refresh(),
  };
}
