import { isDeepStrictEqual } from "node:util";
import { type Clock, type Random, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { Packet } from "dns-packet";
import type { LocalInterface } from "./interfaces.ts";
import {
  announcementsIn,
  directAnswer,
  isQuestionFor,
  isQuestionForHost,
  question,
  records,
} from "./mdns-records.ts";
import {
  ANNOUNCEMENT_DELAYS_MS,
  answerDelayMs,
  MIN_ANSWER_INTERVAL_MS,
  questionDelayMs,
} from "./mdns-schedule.ts";
import type { Announcement, MdnsTopic } from "./mdns-topic.ts";

interface Components {
  readonly clock: Clock;
  readonly random: Random;
  /** Sends packets, fire and forget. */
  readonly sender: { ask(packet: Packet): void; tell(packet: Packet): void };
}

/** IPv6 skips the first queries, which gives IPv4 a few seconds to find dual-stack peers. */
const ASKED_OVER_IPV4 = 3;

/**
 * Queries, answers and announces one topic on one interface. On the IPv6 side of a dual-stack interface, it
 * stays silent until queried, and queries only if the topic asks for it.
 */
export class MdnsResponder {
  readonly #components: Components;
  readonly #local: LocalInterface;
  readonly #topic: MdnsTopic;
  readonly #announcing = new Subscriptions();
  readonly #asking: SingleTimer;
  readonly #answering: SingleTimer;
  #announced: Announcement | undefined;
  #browsed: readonly string[] = [];
  /** How many times any peer has sent the query. */
  #asked = 0;
  #askedMs = Number.NEGATIVE_INFINITY;
  #answeredMs = Number.NEGATIVE_INFINITY;

  constructor(components: Components, local: LocalInterface, topic: MdnsTopic) {
    this.#components = components;
    this.#local = local;
    this.#topic = topic;
    this.#asking = new SingleTimer(components.clock, () => this.#ask());
    this.#answering = new SingleTimer(components.clock, () => this.#tell());
  }

  /** Starts the topic, or picks up its changes. */
  refresh(): void {
    this.#announce(this.#topic.announced?.(this.#local));
    this.#browse(this.#topic.browsed?.() ?? []);
  }

  /** Sends a goodbye if the topic was announced, and stops. */
  end(): void {
    this.#announce(undefined);
    this.#browse([]);
  }

  /** @param reply sends a unicast reply, for a sender that receives no multicast */
  onPacket(packet: Packet, reply?: (packet: Packet) => void): void {
    if (packet.type === "query") {
      const answer = reply && this.#announced && directAnswer(this.#announced, packet);
      if (answer !== undefined) reply?.(answer);
      this.#onQuestion(packet);
      return;
    }
    for (const service of this.#browsed) {
      for (const received of announcementsIn(service, packet)) this.#topic.heard?.(received, this.#local);
    }
  }

  #announce(announcement: Announcement | undefined): void {
    const before = this.#announced;
    if (isDeepStrictEqual(announcement, before)) return;
    this.#announced = announcement;
    this.#announcing.end();
    this.#answering.cancel();
    const isGone = before?.service !== announcement?.service || before?.instance !== announcement?.instance;
    const isHeard = !this.#local.isSecond || this.#answeredMs > Number.NEGATIVE_INFINITY;
    // The goodbye may be lost like any packet, so nothing depends on it.
    if (before !== undefined && isGone && isHeard) this.#components.sender.tell(records(before, 0));
    if (announcement === undefined || !isHeard) return;
    for (const delayMs of ANNOUNCEMENT_DELAYS_MS) {
      this.#announcing.add(this.#components.clock.setTimer(() => this.#tell(), delayMs));
    }
  }

  #browse(services: readonly string[]): void {
    if (services.join() === this.#browsed.join()) return;
    this.#browsed = [...services];
    this.#asked = this.#local.isSecond ? ASKED_OVER_IPV4 : 0;
    this.#askedMs = Number.NEGATIVE_INFINITY;
    this.#asking.cancel();
    if (services.length > 0) this.#askLater();
  }

  #onQuestion(packet: Packet): void {
    const { clock, random } = this.#components;
    const announced = this.#announced;
    if (
      announced !== undefined &&
      !this.#answering.isSet &&
      (isQuestionFor(announced.service, packet) || isQuestionForHost(announced, packet))
    ) {
      const sinceLastMs = clock.monotonic() - this.#answeredMs;
      this.#answering.set(answerDelayMs(sinceLastMs, random, this.#knownCount, this.#topic));
    }
    // Responses are multicast, so one peer's query serves all others for a while.
    const isAsked =
      this.#browsed.length > 0 && this.#browsed.every((service) => isQuestionFor(service, packet));
    if (!isAsked || this.#asked === 0) return;
    this.#noteAsked();
    this.#askLater();
  }

  /**
   * A query right after another is the echo of our own, or draws no further responses. If each one counted,
   * peers that start together on a lossy network would find each other a minute later.
   */
  #noteAsked(): void {
    const nowMs = this.#components.clock.monotonic();
    if (nowMs - this.#askedMs < MIN_ANSWER_INTERVAL_MS) return;
    this.#askedMs = nowMs;
    this.#asked++;
  }

  #tell(): void {
    if (this.#announced === undefined) return;
    this.#answeredMs = this.#components.clock.monotonic();
    this.#components.sender.tell(records(this.#announced));
  }

  #ask(): void {
    this.#noteAsked();
    this.#askLater();
    if (!this.#local.isSecond || this.#topic.asksSecond?.())
      this.#components.sender.ask(question(this.#browsed));
  }

  #askLater(): void {
    const { random } = this.#components;
    const { longestQuestionIntervalMs } = this.#topic;
    this.#asking.set(questionDelayMs(this.#asked, this.#knownCount, random, longestQuestionIntervalMs));
  }

  get #knownCount(): number {
    return this.#topic.knownCount?.() ?? 0;
  }
}
