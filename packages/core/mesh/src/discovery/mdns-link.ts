import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { type Clock, type Random, toError } from "@pi-controller/runtime";
import { AUTHORITATIVE_ANSWER, decode, encode, type Packet } from "dns-packet";
import { isFrom, type LocalInterface } from "./interfaces.ts";
import { MdnsSpeaker } from "./mdns-speaker.ts";
import type { MdnsTopic } from "./mdns-topic.ts";

const GROUPS = { IPv4: "224.0.0.251", IPv6: "ff02::fb" } as const;
/** Also the hop limit: RFC 6762 section 11. */
const TTL = 255;

/** The most that a packet may have (RFC 6762 section 17). */
const MAX_PACKET_BYTES = 9_000;

interface Components {
  readonly clock: Clock;
  readonly random: Random;
}

interface Listeners {
  /** A packet could not leave, or the socket is of no use any more. */
  onFailure(error: Error): void;
  /** A packet has left. */
  onWorking(): void;
}

/** One interface and family: a socket, which all topics share. */
export class MdnsLink {
  readonly local: LocalInterface;
  readonly #components: Components;
  readonly #port: number;
  readonly #listeners: Listeners;
  readonly #speakers = new Map<MdnsTopic, MdnsSpeaker>();
  /** Packets that are on their way out. */
  readonly #sending = new Set<Promise<void>>();
  #socket: Socket | undefined;
  /** What does not leave any more is nobody's business. */
  #isClosing = false;

  /** @param port 5353, but in tests */
  constructor(components: Components, local: LocalInterface, port: number, listeners: Listeners) {
    this.#components = components;
    this.local = local;
    this.#port = port;
    this.#listeners = listeners;
  }

  /** @throws the system's error when multicast cannot be spoken there */
  async open(): Promise<void> {
    const { address, family, name } = this.local;
    const isIpv6 = family === "IPv6";
    // Shared with Avahi and with the other peers of this machine.
    const socket = createSocket({ type: isIpv6 ? "udp6" : "udp4", reuseAddr: true });
    const where = isIpv6 ? `::%${name}` : address;
    try {
      // Over IPv4 to all addresses: bound to one of them it would not hear multicast. Over IPv6 to the group on this
      // interface, so that nothing else is heard.
      socket.bind({ port: this.#port, address: isIpv6 ? `${GROUPS[family]}%${name}` : undefined });
      await once(socket, "listening");
      socket.addMembership(GROUPS[family], where);
      // Sends there without asking the routing table, so that no default route is needed.
      socket.setMulticastInterface(where);
      socket.setMulticastTTL(TTL);
      socket.setMulticastLoopback(true);
    } catch (error) {
      socket.close();
      throw error;
    }
    socket.on("error", (error) => this.#listeners.onFailure(error));
    socket.on("message", (message, source) => this.#onMessage(message, source));
    this.#socket = socket;
  }

  /** Begins with a topic, or takes in what has changed about it. Nothing is said before the link is open. */
  speak(topic: MdnsTopic): void {
    if (this.#socket === undefined) return;
    const mouth = {
      ask: (packet: Packet) => this.#send({ ...packet, type: "query" }),
      tell: (packet: Packet) => this.#send(response(packet)),
    };
    const speaker =
      this.#speakers.get(topic) ?? new MdnsSpeaker({ ...this.#components, mouth }, this.local, topic);
    this.#speakers.set(topic, speaker);
    speaker.refresh();
  }

  /** Says goodbye as to one topic. */
  async silence(topic: MdnsTopic): Promise<void> {
    this.#speakers.get(topic)?.end();
    this.#speakers.delete(topic);
    await Promise.all(this.#sending);
  }

  /** Says goodbye as to all. */
  async close(): Promise<void> {
    this.#isClosing = true;
    for (const speaker of this.#speakers.values()) speaker.end();
    this.#speakers.clear();
    await Promise.all(this.#sending);
    const socket = this.#socket;
    this.#socket = undefined;
    if (socket !== undefined) await new Promise<void>((resolve) => socket.close(resolve));
  }

  #onMessage(message: Buffer, source: RemoteInfo): void {
    const isNear = isFrom(this.local, source.address);
    const packet = this.local.family === "IPv6" || isNear ? decodePacket(message) : undefined;
    if (packet === undefined) return;
    // A sender nearby that asks from another port is answered directly.
    const isDirect = isNear && source.port !== this.#port;
    const reply = isDirect ? (answer: Packet) => this.#send(response(answer), source) : undefined;
    for (const speaker of this.#speakers.values()) speaker.onPacket(packet, reply);
  }

  #send(
    packet: Packet,
    to: Pick<RemoteInfo, "address" | "port"> = { address: GROUPS[this.local.family], port: this.#port },
  ): void {
    const socket = this.#socket;
    if (socket === undefined) return;
    const sent = new Promise<void>((resolve, reject) => {
      socket.send(encode(packet), to.port, to.address, (error) => (error ? reject(error) : resolve()));
    });
    const sending = sent
      .then(
        () => this.#report(undefined),
        (error: unknown) => this.#report(toError(error)),
      )
      .finally(() => this.#sending.delete(sending));
    this.#sending.add(sending);
  }

  #report(failure: Error | undefined): void {
    if (this.#isClosing) return;
    if (failure === undefined) this.#listeners.onWorking();
    else this.#listeners.onFailure(failure);
  }
}

function response(packet: Packet): Packet {
  return { ...packet, type: "response", flags: AUTHORITATIVE_ANSWER };
}

/** What is no DNS packet is skipped: anybody on the network can send anything. */
function decodePacket(message: Buffer): Packet | undefined {
  if (message.byteLength > MAX_PACKET_BYTES) return undefined;
  try {
    return decode(message);
  } catch {
    return undefined;
  }
}
