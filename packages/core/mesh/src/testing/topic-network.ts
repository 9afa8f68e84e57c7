import { isDeepStrictEqual } from "node:util";
import { type Clock, repeat } from "@pi-controller/runtime";
import type { LocalInterface } from "../discovery/interfaces.ts";
import {
  type Announcement,
  type MdnsTalk,
  type MdnsTopic,
  QUERY_INTERVAL_MS,
  TTL_SECONDS,
} from "../discovery/mdns-topic.ts";

interface Speaker {
  readonly topic: MdnsTopic;
  readonly local: LocalInterface;
  announcement?: Announcement | undefined;
}

/** @param address in a /24 network */
export function ethernetAt(address: string): LocalInterface {
  const networks = [`${address}/24`];
  return {
    name: "eth0",
    family: "IPv4",
    address,
    addresses: [address],
    loopback: false,
    networks,
    infos: [],
  };
}

/** Hands announcements from topic to topic, for tests of what topics decide. Packets are tested in network namespaces. */
export class TopicNetwork {
  readonly #clock: Clock;
  readonly #speakers = new Set<Speaker>();

  constructor(clock: Clock) {
    this.#clock = clock;
    const rethrow = (error: unknown) => {
      throw error;
    };
    repeat(clock, QUERY_INTERVAL_MS, () => this.#answerQuery(), rethrow);
  }

  /** A machine at the address. `cut` ends its topics without a goodbye. */
  machine(address: string): { speak(topic: MdnsTopic): MdnsTalk; cut(): void } {
    const own: Speaker[] = [];
    return {
      speak: (topic) => {
        const speaker = { topic, local: ethernetAt(address) };
        own.push(speaker);
        return this.#speak(speaker);
      },
      cut: () => {
        for (const speaker of own) this.#speakers.delete(speaker);
      },
    };
  }

  /** The addresses with which machines answer for a host name. */
  resolve(name: string): string[] {
    return [...this.#speakers].flatMap(({ announcement }) =>
      announcement?.host?.name === name ? announcement.host.addresses : [],
    );
  }

  #speak(speaker: Speaker): MdnsTalk {
    const change = (announcement: Announcement | undefined) => {
      const before = speaker.announcement;
      if (!this.#speakers.has(speaker) || isDeepStrictEqual(announcement, before)) return;
      speaker.announcement = announcement;
      this.#send(announcement ?? before, announcement === undefined ? 0 : TTL_SECONDS);
    };
    const refresh = () => change(speaker.topic.announced?.(speaker.local));
    this.#speakers.add(speaker);
    this.#answerQuery();
    refresh();
    return {
      refresh,
      end: async () => {
        change(undefined);
        this.#speakers.delete(speaker);
      },
    };
  }

  #answerQuery(): void {
    for (const { announcement } of this.#speakers) this.#send(announcement, TTL_SECONDS);
  }

  #send(announcement: Announcement | undefined, ttlSeconds: number): void {
    if (announcement === undefined) return;
    this.#clock.setTimer(() => {
      for (const { local, topic } of this.#speakers) {
        if (topic.browsed?.type === announcement.type)
          topic.heard?.({ texts: announcement.texts, ttlSeconds }, local);
      }
    }, 1);
  }
}
