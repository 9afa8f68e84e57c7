import type { Clock, Random } from "@pi-controller/runtime";
import type { Packet } from "dns-packet";
import type { LocalInterface } from "../discovery/interfaces.ts";
import { MdnsResponder } from "../discovery/mdns-responder.ts";
import type { MdnsTalk, MdnsTopic } from "../discovery/mdns-topic.ts";

/** Delay from one machine on the local network to all others. */
const LATENCY_MS = 1;

interface Options {
  /** The fraction of multicast packets that each receiver misses, as on Wi-Fi. Defaults to 0. */
  readonly lossFraction?: number;
}

interface SimulatedTalk extends MdnsTalk {
  /** Takes the machine off the network, without a goodbye. */
  cut(): void;
}

/** A local network on which multicast reaches every machine, including the sender. */
export class SimulatedMulticast {
  readonly #components: { readonly clock: Clock; readonly random: Random };
  readonly #lossFraction: number;
  readonly #responders = new Set<MdnsResponder>();
  readonly #listeners: ((packet: Packet) => void)[] = [];
  /** Counts of multicast packets, each of which goes to every machine. */
  readonly sent = { questions: 0, answers: 0 };

  constructor(components: { readonly clock: Clock; readonly random: Random }, options: Options = {}) {
    this.#components = components;
    this.#lossFraction = options.lossFraction ?? 0;
  }

  /**
   * Adds a machine that serves a topic.
   *
   * @param address the machine's IPv4 or IPv6 address
   * @param isSecond whether it also uses IPv4, on another network
   */
  speak(topic: MdnsTopic, address: string, isSecond = false): SimulatedTalk {
    const isIpv6 = address.includes(":");
    const local: LocalInterface = {
      name: "eth0",
      family: isIpv6 ? "IPv6" : "IPv4",
      address,
      addresses: [address],
      loopback: false,
      networks: [`${address}/${isIpv6 ? 64 : 16}`],
      isSecond,
    };
    const sender = {
      ask: (packet: Packet) => {
        this.sent.questions++;
        this.#multicast(responder, { ...packet, type: "query" });
      },
      tell: (packet: Packet) => {
        this.sent.answers++;
        this.#multicast(responder, { ...packet, type: "response" });
      },
    };
    const responder: MdnsResponder = new MdnsResponder({ ...this.#components, sender }, local, topic);
    this.#responders.add(responder);
    responder.refresh();
    return {
      refresh: () => responder.refresh(),
      end: async () => {
        responder.end();
        this.#responders.delete(responder);
      },
      cut: () => void this.#responders.delete(responder),
    };
  }

  /** Adds a passive listener that receives all multicast packets. */
  listen(listener: (packet: Packet) => void): void {
    this.#listeners.push(listener);
  }

  #multicast(from: MdnsResponder, packet: Packet): void {
    if (!this.#responders.has(from)) return;
    const { clock, random } = this.#components;
    clock.setTimer(() => {
      for (const listener of this.#listeners) listener(packet);
      for (const responder of [...this.#responders]) {
        const isLost = this.#lossFraction > 0 && responder !== from && random.next() < this.#lossFraction;
        if (!isLost) responder.onPacket(packet);
      }
    }, LATENCY_MS);
  }
}
