import { type Clock, Emitter, type Random, type Timer, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { SILENCE_LIMIT_MS } from "./keep-alive-monitor.ts";
import type { LinkDirection } from "./link-direction.ts";
import type { Connection, Host, Peer } from "./model.ts";
import type { SimulatedLinks } from "./simulated-links.ts";
import { SimulatedPacket, type WireEvent } from "./simulated-packet.ts";
import type { PacketKind } from "./traffic-counters.ts";

interface Components {
  readonly clock: Clock;
  readonly random: Random;
  readonly links: SimulatedLinks;
}

/** Carries messages between the machines of a simulated network, as their links allow, and counts them. */
export class Wire {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #links: SimulatedLinks;
  readonly #onlookers = new Emitter<WireEvent>((error) => {
    throw error;
  });
  #onlookerCount = 0;

  constructor(components: Components) {
    this.#clock = components.clock;
    this.#random = components.random;
    this.#links = components.links;
  }

  /** Observes all traffic. An exception in the listener ends the simulation. */
  observe(listener: (event: WireEvent) => void): Unsubscribe {
    const unsubscribe = this.#onlookers.on(listener);
    this.#onlookerCount++;
    let isMine = true;
    return () => {
      if (isMine) this.#onlookerCount--;
      isMine = false;
      unsubscribe();
    };
  }

  tellOfConnection(event: "connected" | "lost", at: NodeId, peer: NodeId): void {
    if (this.#onlookerCount > 0) this.#onlookers.emit({ event, at, peer });
  }

  /**
   * Sends a message from a process. It is deferred while the process is paused, and dropped if it is dead.
   */
  carry(sender: Peer, packet: SimulatedPacket): void {
    if (sender.host.runs(sender)) this.carryFromKernel(packet);
    else sender.clock.whenRunning(() => this.carryFromKernel(packet));
  }

  /** Sends a message from a kernel. */
  carryFromKernel(packet: SimulatedPacket): void {
    const direction = this.#links.direction(packet.from.id, packet.to.id);
    this.#send(packet, direction);
    if (packet.kind === "request" && direction.duplicates(this.#random)) this.#send(packet, direction);
  }

  /** The link direction for a connection's outgoing traffic. */
  wayOf({ local, remote, outgoing }: Connection): LinkDirection {
    return this.#links.upToDate(outgoing, local.self, remote.self);
  }

  /**
   * Puts a message on the wire. The caller is responsible for delivering it.
   *
   * @param lossy false if TCP retransmits it until it arrives
   * @returns the arrival time in monotonic ms; undefined if it is lost
   */
  transmit(
    kind: PacketKind,
    name: string,
    bytes: number,
    lossy: boolean,
    from: Host,
    to: Host,
    direction: LinkDirection,
  ): number | undefined {
    from.counters.sent.add(kind, name, bytes);
    if (this.#onlookerCount > 0) this.#tell("sent", kind, name, bytes, from, to);
    const arrivesMs = direction.open
      ? direction.arrivalMs(this.#random, this.#clock.monotonic(), bytes, lossy, kind !== "gossip")
      : undefined;
    if (arrivesMs === undefined && this.#onlookerCount > 0) {
      this.#tell("dropped", kind, name, bytes, from, to);
    }
    return arrivesMs;
  }

  /** @param arrivesMs the result of `transmit` */
  schedule(packet: SimulatedPacket, arrivesMs: number): Timer {
    return this.#clock.setTimer(() => this.#arrive(packet), arrivesMs - this.#clock.monotonic());
  }

  /** Runs a callback in a process as soon as that is running. */
  inProcess({ clock, host: { counters } }: Peer, work: () => void): void {
    clock.whenRunning(work);
    if (clock.waiting > counters.backlogPeak) counters.backlogPeak = clock.waiting;
  }

  /** Tells a process that the other end of a connection is closed. */
  hangUp(from: Peer, to: Peer, serials: readonly number[]): void {
    if (from.host.runs(from)) this.close(from, to, serials);
    else from.clock.whenRunning(() => this.close(from, to, serials));
  }

  /** Sends the kernel's notice to a process that the other end of a connection has closed. */
  close(from: Peer, to: Peer, serials: readonly number[]): void {
    const ends = { from: from.host, to: to.host, target: to };
    this.carryFromKernel(
      SimulatedPacket.control("close", ends, () => to.loseConnectionTo(from.self, serials)),
    );
  }

  #send(packet: SimulatedPacket, direction: LinkDirection): void {
    const { kind, name, bytes, lossy, from, to } = packet;
    if (!lossy && !direction.open) {
      this.#hold(packet, direction);
      return;
    }
    const arrivesMs = this.transmit(kind, name, bytes, lossy, from, to, direction);
    if (arrivesMs !== undefined) this.schedule(packet, arrivesMs);
  }

  /** Holds a retransmitted message until the link heals or the connection times out. */
  #hold(packet: SimulatedPacket, { held }: LinkDirection): void {
    const nowMs = this.#clock.monotonic();
    while (held[0] !== undefined && nowMs - held[0].sinceMs >= SILENCE_LIMIT_MS) held.shift();
    const send = () => {
      const { from, to } = packet;
      const isGivenUp = this.#clock.monotonic() - nowMs >= SILENCE_LIMIT_MS;
      if (!isGivenUp && from.state !== "off") this.#send(packet, this.#links.direction(from.id, to.id));
    };
    held.push({ sinceMs: nowMs, send });
  }

  #arrive(packet: SimulatedPacket): void {
    const { kind, name, bytes, from, to, target } = packet;
    const isLost = to.state === "off" || (target !== undefined && to.peer !== target);
    if (this.#onlookerCount > 0) {
      this.#tell(isLost ? "dropped" : "delivered", kind, name, bytes, from, to);
    }
    if (to.state === "off") return;
    to.counters.received.add(kind, name, bytes);
    if (isLost) this.#refuse(packet);
    else if (target === undefined) packet.deliver();
    else this.inProcess(target, packet.deliver);
  }

  /** Sends a reset, as a kernel does for a packet on an unknown connection. */
  #refuse({ from, to, refuse }: SimulatedPacket): void {
    if (refuse === undefined) return;
    const ends = { from: to, to: from, target: from.peer };
    this.carryFromKernel(SimulatedPacket.control("reset", ends, refuse));
  }

  #tell(
    event: "sent" | "delivered" | "dropped",
    kind: PacketKind,
    name: string,
    bytes: number,
    from: Host,
    to: Host,
  ): void {
    this.#onlookers.emit({ event, kind, name, bytes, from: from.id, to: to.id });
  }
}
