import { type Clock, Emitter, type Random, type Timer, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { LinkDirection } from "./link-direction.ts";
import type { Connection, Host, Peer } from "./model.ts";
import { Parcel, type WireEvent } from "./parcel.ts";
import { SILENCE_LIMIT_MS } from "./silence-watch.ts";
import type { SimulatedLinks } from "./simulated-links.ts";
import type { ParcelKind } from "./traffic-counters.ts";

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
  carry(sender: Peer, parcel: Parcel): void {
    if (sender.host.runs(sender)) this.carryFromKernel(parcel);
    else sender.clock.whenRunning(() => this.carryFromKernel(parcel));
  }

  /** Sends a message from a kernel. */
  carryFromKernel(parcel: Parcel): void {
    const direction = this.#links.direction(parcel.from.id, parcel.to.id);
    this.#send(parcel, direction);
    if (parcel.kind === "request" && direction.duplicates(this.#random)) this.#send(parcel, direction);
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
    kind: ParcelKind,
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
  schedule(parcel: Parcel, arrivesMs: number): Timer {
    return this.#clock.setTimer(() => this.#arrive(parcel), arrivesMs - this.#clock.monotonic());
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
    this.carryFromKernel(Parcel.control("close", ends, () => to.loseConnectionTo(from.self, serials)));
  }

  #send(parcel: Parcel, direction: LinkDirection): void {
    const { kind, name, bytes, lossy, from, to } = parcel;
    if (!lossy && !direction.open) {
      this.#hold(parcel, direction);
      return;
    }
    const arrivesMs = this.transmit(kind, name, bytes, lossy, from, to, direction);
    if (arrivesMs !== undefined) this.schedule(parcel, arrivesMs);
  }

  /** Holds a retransmitted message until the link heals or the connection times out. */
  #hold(parcel: Parcel, { held }: LinkDirection): void {
    const nowMs = this.#clock.monotonic();
    while (held[0] !== undefined && nowMs - held[0].sinceMs >= SILENCE_LIMIT_MS) held.shift();
    const send = () => {
      const { from, to } = parcel;
      const isGivenUp = this.#clock.monotonic() - nowMs >= SILENCE_LIMIT_MS;
      if (!isGivenUp && from.state !== "off") this.#send(parcel, this.#links.direction(from.id, to.id));
    };
    held.push({ sinceMs: nowMs, send });
  }

  #arrive(parcel: Parcel): void {
    const { kind, name, bytes, from, to, target } = parcel;
    const isLost = to.state === "off" || (target !== undefined && to.peer !== target);
    if (this.#onlookerCount > 0) {
      this.#tell(isLost ? "dropped" : "delivered", kind, name, bytes, from, to);
    }
    if (to.state === "off") return;
    to.counters.received.add(kind, name, bytes);
    if (isLost) this.#refuse(parcel);
    else if (target === undefined) parcel.deliver();
    else this.inProcess(target, parcel.deliver);
  }

  /** Sends a reset, as a kernel does for a packet on an unknown connection. */
  #refuse({ from, to, refuse }: Parcel): void {
    if (refuse === undefined) return;
    const ends = { from: to, to: from, target: from.peer };
    this.carryFromKernel(Parcel.control("reset", ends, refuse));
  }

  #tell(
    event: "sent" | "delivered" | "dropped",
    kind: ParcelKind,
    name: string,
    bytes: number,
    from: Host,
    to: Host,
  ): void {
    this.#onlookers.emit({ event, kind, name, bytes, from: from.id, to: to.id });
  }
}
