import { type Clock, type Logger, type Service, Subscriptions } from "@pi-controller/runtime";
import type { LocalInterface } from "./interfaces.ts";

/** One instance of a DNS-SD service, with its metadata. */
export interface Announcement {
  /** For example `_pic-1a2b3c4d5e._tcp.local`. */
  readonly service: string;
  /** First label of the instance's name: 63 bytes at most. */
  readonly instance: string;
  /** The TXT strings, such as `id=...`. Those over 255 bytes are omitted. */
  readonly texts: readonly string[];
  /** A host name that the peer also answers for, with all its addresses on the interface. */
  readonly host?: { readonly name: string; readonly addresses: readonly string[] };
}

/** A received announcement of one instance. Unauthenticated: anyone on the network can forge it. */
export interface ReceivedAnnouncement {
  readonly instance: string;
  readonly texts: readonly string[];
  /** Time to live in seconds; 0 for a goodbye. */
  readonly ttlSeconds: number;
}

/** One use of multicast DNS: what to query, what to announce and how to handle responses. */
export interface MdnsTopic {
  /** The services to query and listen for. Without any, the topic only announces. */
  browsed?(): readonly string[];
  /** The announcement for an interface, if any. */
  announced?(local: LocalInterface): Announcement | undefined;
  /** Called for each announcement of a browsed service. Must not throw. */
  heard?(received: ReceivedAnnouncement, local: LocalInterface): void;
  /** The number of known instances; more make queries less frequent. Defaults to 0. */
  knownCount?(): number;
  /** Whether a peer that asks needs only a few of the answers at once. Defaults to false. */
  readonly answersAtLeisure?: boolean;
  /** Upper bound on the query interval. Defaults to `MAX_STEADY_INTERVAL_MS`. */
  readonly longestQuestionIntervalMs?: number;
  /**
   * Whether to query over IPv6 on dual-stack interfaces too. That adds only IPv6-only peers, yet all peers
   * respond. Defaults to false.
   */
  asksSecond?(): boolean;
}

/** A handle to an active topic. */
export interface MdnsTalk {
  /** Call when the browsed services or the announcement change. */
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
