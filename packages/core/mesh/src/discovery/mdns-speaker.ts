import { type Clock, type Random, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { Packet } from "dns-packet";
import type { LocalInterface } from "./interfaces.ts";
import {
  directAnswer,
  isQuestionFor,
  isQuestionForHost,
  question,
  records,
  tellingsIn,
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
  /** Where packets leave; what comes of it is not this one's business. */
  readonly mouth: { ask(packet: Packet): void; tell(packet: Packet): void };
}

/** Over IPv6 the first questions are left out: until then IPv4 has found those that have both, some seconds. */
const ASKED_OVER_IPV4 = 3;

/**
 * Asks, answers and announces one topic on one interface. Where that is IPv6 beside IPv4, it says nothing unless somebody
 * has asked there, and asks only when the topic wants it.
 */
export class MdnsSpeaker {
  readonly #components: Components;
  readonly #local: LocalInterface;
  readonly #topic: MdnsTopic;
  readonly #announcing = new Subscriptions();
  readonly #asking: SingleTimer;
  readonly #answering: SingleTimer;
  #announced: Announcement | undefined;
  #browsed: readonly string[] = [];
  /** How often the question was asked, by any peer. */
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

  /** Begins, or takes in what has changed about the topic. */
  refresh(): void {
    this.#announce(this.#topic.announced?.(this.#local));
    this.#browse(this.#topic.browsed?.() ?? []);
  }

  /** Says goodbye to those who heard of it, and does nothing any more. */
  end(): void {
    this.#announce(undefined);
    this.#browse([]);
  }

  /** @param reply to the sender, if it does not hear what is multicast */
  onPacket(packet: Packet, reply?: (packet: Packet) => void): void {
    if (packet.type === "query") {
      const answer = reply && this.#announced && directAnswer(this.#announced, packet);
      if (answer !== undefined) reply?.(answer);
      this.#onQuestion(packet);
      return;
    }
    for (const service of this.#browsed) {
      for (const telling of tellingsIn(service, packet)) this.#topic.heard?.(telling, this.#local);
    }
  }

  #announce(announcement: Announcement | undefined): void {
    const before = this.#announced;
    if (JSON.stringify(announcement) === JSON.stringify(before)) return;
    this.#announced = announcement;
    this.#announcing.end();
    this.#answering.cancel();
    const isGone = before?.service !== announcement?.service || before?.instance !== announcement?.instance;
    const isHeard = !this.#local.isSecond || this.#answeredMs > Number.NEGATIVE_INFINITY;
    // It is lost like any packet: nothing depends on it.
    if (before !== undefined && isGone && isHeard) this.#components.mouth.tell(records(before, 0));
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
      this.#answering.set(answerDelayMs(sinceLastMs, random, this.#knownCount));
    }
    // Everybody answers everybody: once somebody has asked, nobody else needs to for a while.
    const isAsked =
      this.#browsed.length > 0 && this.#browsed.every((service) => isQuestionFor(service, packet));
    if (!isAsked || this.#asked === 0) return;
    this.#noteAsked();
    this.#askLater();
  }

  /**
   * What comes so soon after another is this one's own question that it hears, too, or brings no more answers than that
   * one: where packets are lost, peers that start together would find each other a minute later if each counted.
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
    this.#components.mouth.tell(records(this.#announced));
  }

  #ask(): void {
    this.#noteAsked();
    this.#askLater();
    if (!this.#local.isSecond || this.#topic.asksSecond?.())
      this.#components.mouth.ask(question(this.#browsed));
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
