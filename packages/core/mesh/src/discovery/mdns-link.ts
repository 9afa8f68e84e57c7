import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { type Clock, type Random, toError } from "@pi-controller/runtime";
import { AUTHORITATIVE_ANSWER, decode, encode, type Packet } from "dns-packet";
import { isFrom, type LocalInterface } from "./interfaces.ts";
import { MdnsResponder } from "./mdns-responder.ts";
import type { MdnsTopic } from "./mdns-topic.ts";

const GROUPS = { IPv4: "224.0.0.251", IPv6: "ff02::fb" } as const;
/** Also the hop limit: RFC 6762 section 11. */
const TTL = 255;

/** Maximum packet size (RFC 6762 section 17). */
const MAX_PACKET_BYTES = 9_000;

interface Components {
  readonly clock: Clock;
  readonly random: Random;
}

interface Listeners {
  /** A send failed, or the socket is unusable. */
  onFailure(error: Error): void;
  /** A packet was sent. */
  onWorking(): void;
}

/** The socket for one interface and address family, shared by all topics. */
export class MdnsLink {
  readonly local: LocalInterface;
  readonly #components: Components;
  readonly #port: number;
  readonly #listeners: Listeners;
  readonly #responders = new Map<MdnsTopic, MdnsResponder>();
  /** Sends in progress. */
  readonly #sending = new Set<Promise<void>>();
  #socket: Socket | undefined;
  /** Send results are not reported while closing. */
  #isClosing = false;

  /** @param port 5353, except in tests */
  constructor(components: Components, local: LocalInterface, port: number, listeners: Listeners) {
    this.#components = components;
    this.local = local;
    this.#port = port;
    this.#listeners = listeners;
  }

  /** @throws the system error if multicast is unavailable on the interface */
  async open(): Promise<void> {
    const { address, family, name } = this.local;
    const isIpv6 = family === "IPv6";
    // Shared with Avahi and with the other peers of this machine.
    const socket = createSocket({ type: isIpv6 ? "udp6" : "udp4", reuseAddr: true });
    const where = isIpv6 ? `::%${name}` : address;
    try {
      // IPv4 binds to the wildcard address, because a socket bound to one address receives no multicast. IPv6
      // binds to the group on this interface, so it receives nothing else.
      socket.bind({ port: this.#port, address: isIpv6 ? `${GROUPS[family]}%${name}` : undefined });
      await once(socket, "listening");
      socket.addMembership(GROUPS[family], where);
      // Bypasses the routing table, so that no default route is needed.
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

  /** Starts or refreshes a topic. Does nothing until the link is open. */
  speak(topic: MdnsTopic): void {
    if (this.#socket === undefined) return;
    const sender = {
      ask: (packet: Packet) => this.#send({ ...packet, type: "query" }),
      tell: (packet: Packet) => this.#send(response(packet)),
    };
    const responder =
      this.#responders.get(topic) ?? new MdnsResponder({ ...this.#components, sender }, this.local, topic);
    this.#responders.set(topic, responder);
    responder.refresh();
  }

  /** Ends one topic and sends its goodbye. */
  async silence(topic: MdnsTopic): Promise<void> {
    this.#responders.get(topic)?.end();
    this.#responders.delete(topic);
    await Promise.all(this.#sending);
  }

  /** Sends goodbyes for all topics and closes the socket. */
  async close(): Promise<void> {
    this.#isClosing = true;
    for (const responder of this.#responders.values()) responder.end();
    this.#responders.clear();
    await Promise.all(this.#sending);
    const socket = this.#socket;
    this.#socket = undefined;
    if (socket !== undefined) await new Promise<void>((resolve) => socket.close(resolve));
  }

  #onMessage(message: Buffer, source: RemoteInfo): void {
    const isNear = isFrom(this.local, source.address);
    const packet = this.local.family === "IPv6" || isNear ? decodePacket(message) : undefined;
    if (packet === undefined) return;
    // An on-link sender that queries from another port gets a unicast reply.
    const isDirect = isNear && source.port !== this.#port;
    const reply = isDirect ? (answer: Packet) => this.#send(response(answer), source) : undefined;
    for (const responder of this.#responders.values()) responder.onPacket(packet, reply);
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

/** Ignores invalid packets, since anyone on the network can send anything. */
function decodePacket(message: Buffer): Packet | undefined {
  if (message.byteLength > MAX_PACKET_BYTES) return undefined;
  try {
    return decode(message);
  } catch {
    return undefined;
  }
}
