import type { Clock } from "@pi-controller/runtime";
import type { Connection, Peer } from "./model.ts";
import type { SimulatedLinks } from "./simulated-links.ts";

/**
 * How long a connection outlives a cut link or a process that does not answer. The libp2p adapter's
 * keep-alive gives up after about the same time.
 */
export const SILENCE_LIMIT_MS = 20_000;

interface Components {
  readonly clock: Clock;
  readonly links: SimulatedLinks;
}

/**
 * Closes connections whose other end has been silent for too long, like the libp2p adapter's keep-alive. It
 * is notified of anything that may silence a connection, and checks again after the limit.
 */
export class KeepAliveMonitor {
  readonly #clock: Clock;
  readonly #links: SimulatedLinks;

  constructor(components: Components) {
    this.#clock = components.clock;
    this.#links = components.links;
  }

  watch(connection: Connection): void {
    this.#clock.setTimer(() => {
      const { local, remote } = connection;
      if (local.connections.of(remote.self) !== connection) return;
      const sinceMs = this.#silentSinceMs(connection);
      if (sinceMs === undefined || this.#clock.monotonic() - sinceMs < SILENCE_LIMIT_MS) return;
      const other = remote.connections.of(local.self);
      this.#giveUp(connection);
      if (other?.remote === local) this.#giveUp(other);
    }, SILENCE_LIMIT_MS);
  }

  /** Call after an event that may affect all of a process's connections. */
  watchAll(peer: Peer): void {
    for (const connection of peer.connections.all()) this.watch(connection);
  }

  /** A paused process closes no connections, because it counts unanswered pings and sends none. */
  #giveUp(connection: Connection): void {
    const { local, remote, serials } = connection;
    if (!local.host.runs(local)) return;
    local.hangUp(connection);
    local.loseConnectionTo(remote.self, serials);
  }

  /** The latest time at which the connection went silent, in monotonic ms; undefined if it is not silent. */
  #silentSinceMs({ local, remote, serials }: Connection): number | undefined {
    // The remote process is gone, or does not know this connection.
    if (remote.host.peer !== remote || !remote.connections.counts(serials)) return -Infinity;
    const reasons: number[] = [];
    for (const { host } of [local, remote]) if (host.state !== "on") reasons.push(host.stateSinceMs);
    const { self: one } = local;
    const { self: other } = remote;
    for (const sinceMs of [this.#links.cutSinceMs(one, other), this.#links.cutSinceMs(other, one)]) {
      if (sinceMs !== undefined) reasons.push(sinceMs);
    }
    return reasons.length === 0 ? undefined : Math.min(...reasons);
  }
}
