import { once } from "node:events";
import { backoffMs, type Clock, type Random, SingleTimer } from "@pi-controller/runtime";
import multicastDns, { type MulticastDNS, type QueryPacket, type ResponsePacket } from "multicast-dns";
import { type Link, MDNS_PORT, multicastOptions } from "./link.ts";
import { type Browsed, type MdnsTopic, QUERY_INTERVAL_MS, serviceName } from "./mdns-topic.ts";
import { parseTexts } from "./texts.ts";

/** The interval between queries starts at a second and doubles (RFC 6762 section 5.2). */
const BACKOFF = { initialMs: 1_000, jitterFraction: 0.2 } as const;

interface Components {
  readonly clock: Clock;
  readonly random: Random;
  /** Called after each query, with the error if it was not sent. */
  readonly onSent: (error: Error | undefined) => void;
}

interface Search {
  readonly browsed: Browsed;
  readonly timer: SingleTimer;
  queries: number;
}

/** Queries one link for the services that topics browse, and passes on the announcements. ciao has no browser. */
export class Browser {
  readonly #components: Components;
  readonly #link: Link;
  readonly #mdns: MulticastDNS;
  readonly #searches = new Map<MdnsTopic, Search>();
  #isClosed = false;

  /** @throws the system's error if multicast is unavailable on the link */
  static async open(components: Components, link: Link): Promise<Browser> {
    const mdns = multicastDns(multicastOptions(link));
    // A failure to join the group is only a warning, as is a malformed packet.
    const failures: Error[] = [];
    const noteFailure = (error: Error) => {
      if ("syscall" in error) failures.push(error);
    };
    mdns.on("warning", noteFailure);
    // A failure to bind is emitted twice. Later ones show when a query is sent.
    mdns.on("error", () => {});
    try {
      await once(mdns, "ready");
      if (failures[0] !== undefined) throw failures[0];
    } catch (error) {
      mdns.destroy();
      throw error;
    }
    mdns.off("warning", noteFailure);
    return new Browser(components, link, mdns);
  }

  private constructor(components: Components, link: Link, mdns: MulticastDNS) {
    this.#components = components;
    this.#link = link;
    this.#mdns = mdns;
    mdns.on("response", (packet) => this.#onResponse(packet));
    mdns.on("query", (packet, { port }) => {
      if (port === MDNS_PORT) this.#onQuery(packet);
    });
  }

  /** Does nothing if the topic browses nothing, or was added before. */
  add(topic: MdnsTopic): void {
    if (topic.browsed === undefined || this.#searches.has(topic)) return;
    const timer = new SingleTimer(this.#components.clock, () => this.#query(search));
    const search: Search = { browsed: topic.browsed, timer, queries: 0 };
    this.#searches.set(topic, search);
    this.#query(search);
  }

  remove(topic: MdnsTopic): void {
    this.#searches.get(topic)?.timer.cancel();
    this.#searches.delete(topic);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    for (const topic of this.#searches.keys()) this.remove(topic);
    return new Promise((resolve) => this.#mdns.destroy(resolve));
  }

  #query(search: Search): void {
    search.queries++;
    this.#schedule(search);
    this.#mdns.query([questionFor(search.browsed)], (error) => {
      if (!this.#isClosed) this.#components.onSent(error ?? undefined);
    });
  }

  #schedule({ browsed, queries, timer }: Search): void {
    const maximumMs = browsed.intervalMs ?? QUERY_INTERVAL_MS;
    timer.set(backoffMs(queries, { ...BACKOFF, maximumMs }, this.#components.random));
  }

  /** Answers are multicast, so one peer's query serves all peers (RFC 6762 section 7.3), unless it names answers to leave out. */
  #onQuery({ answers = [], questions = [] }: QueryPacket): void {
    if (answers.length > 0) return;
    for (const search of this.#searches.values()) {
      const own = questionFor(search.browsed);
      if (questions.some(({ name, type }) => name === own.name && type === own.type)) this.#schedule(search);
    }
  }

  #onResponse({ additionals = [], answers = [] }: ResponsePacket): void {
    for (const record of [...answers, ...additionals]) {
      if (record.type !== "TXT") continue;
      for (const [topic, { browsed }] of this.#searches) {
        if (!record.name.toLowerCase().endsWith(`.${serviceName(browsed.type)}`)) continue;
        const texts = parseTexts([record.data].flat().map(String));
        topic.heard?.({ texts, ttlSeconds: record.ttl ?? 0 }, this.#link.local);
      }
    }
  }
}

function questionFor({ instance, type }: Browsed): { name: string; type: "PTR" | "TXT" } {
  const service = serviceName(type);
  return instance === undefined
    ? { name: service, type: "PTR" }
    : { name: `${instance}.${service}`, type: "TXT" };
}
