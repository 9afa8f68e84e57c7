import type { Clock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { AddressBook } from "../../address-book.ts";
import { ConnectionReadiness } from "../../gating/readiness.ts";
import type { ConnectionStatus } from "../../network.ts";
import type { Connections, Peer, Trust } from "./model.ts";
import { SimulatedConnection } from "./simulated-connection.ts";
import type { SimulatedLinks } from "./simulated-links.ts";

interface Components extends Trust {
  readonly links: SimulatedLinks;
  readonly addressBook: AddressBook;
  readonly clock: Clock;
}

/** One process's ends of its connections, one per remote peer. */
export class PeerConnections implements Connections {
  readonly #components: Components;
  readonly #local: Peer;
  readonly #byPeer = new Map<NodeId, SimulatedConnection>();
  /** Serial numbers of the dials in progress, and of those that opened the current connections. */
  readonly #serials = new Set<number>();
  #ready: readonly SimulatedConnection[] | undefined;
  #status: readonly ConnectionStatus[] | undefined;

  constructor(components: Components, local: Peer) {
    this.#components = components;
    this.#local = local;
  }

  get size(): number {
    return this.#byPeer.size;
  }

  of(peer: NodeId): SimulatedConnection | undefined {
    return this.#byPeer.get(peer);
  }

  /** All connections, including those not yet introduced. */
  all(): readonly SimulatedConnection[] {
    return [...this.#byPeer.values()];
  }

  /** The introduced connections, oldest first. */
  ready(): readonly SimulatedConnection[] {
    this.#ready ??= this.all().filter(({ ready }) => ready);
    return this.#ready;
  }

  status(): readonly ConnectionStatus[] {
    this.#status ??= this.ready().map(({ remote, dialler, openedAtMs }) => ({
      peer: remote.self,
      address: remote.address,
      direction: dialler === this.#local.self ? "outbound" : "inbound",
      roundTripMs: null,
      openedAtMs,
    }));
    return this.#status;
  }

  /** Call when a connection becomes ready. */
  changed(): void {
    this.#ready = undefined;
    this.#status = undefined;
  }

  /** Counts a dial as this process's own until it fails. */
  dialling(serial: number): void {
    this.#serials.add(serial);
  }

  dialFailed(serial: number): void {
    this.#serials.delete(serial);
  }

  /** Whether this process has, or is about to have, a connection from one of these dials. */
  counts(serials: readonly number[]): boolean {
    return serials.some((serial) => this.#serials.has(serial));
  }

  /**
   * Registers a connection that a dial opened.
   *
   * @returns the local end, which already exists if both sides dialled at once, and any connection that it
   * replaces, whose remote process has died or lost it
   */
  open(
    remote: Peer,
    dialler: NodeId,
    serial: number,
  ): { connection: SimulatedConnection; isNew: boolean; replaced: SimulatedConnection | undefined } {
    const { clock, links } = this.#components;
    const previous = this.#byPeer.get(remote.self);
    this.#serials.add(serial);
    this.changed();
    if (previous?.remote === remote && remote.connections.counts(previous.serials)) {
      previous.serials.push(serial);
      // Both ends keep the newest connection that the lower id dialled.
      if (previous.dialler >= dialler) {
        previous.dialler = dialler;
        previous.openedAtMs = clock.now();
      }
      return { connection: previous, isNew: false, replaced: undefined };
    }
    if (previous !== undefined) this.#forget(previous);
    const connection = new SimulatedConnection(this.#components, {
      local: this.#local,
      remote,
      dialler,
      serial,
      readiness: new ConnectionReadiness(this.#components, remote.self),
      outgoing: links.direction(this.#local.self, remote.self),
      announced: previous?.announced === true,
    });
    this.#byPeer.set(remote.self, connection);
    this.#components.addressBook.add(remote.self, [remote.address]);
    return { connection, isNew: true, replaced: previous };
  }

  /** Removes a connection end, which the caller closes. @returns false if it was already removed */
  remove(connection: SimulatedConnection): boolean {
    const { self: peer } = connection.remote;
    if (this.#byPeer.get(peer) !== connection) return false;
    this.#byPeer.delete(peer);
    this.#forget(connection);
    this.changed();
    return true;
  }

  clear(): void {
    this.#byPeer.clear();
    this.#serials.clear();
    this.changed();
  }

  #forget({ serials }: SimulatedConnection): void {
    for (const serial of serials) this.#serials.delete(serial);
  }
}
