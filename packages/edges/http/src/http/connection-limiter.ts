import type { Socket } from "node:net";
import { type Clock, RateLimiter, type Timer } from "@pi-controller/runtime";
import type { ApiLimits } from "../options.ts";

export type ConnectionLimits = Pick<
  ApiLimits,
  | "maxConnections"
  | "maxConnectionsPerAddress"
  | "connectionsPerSecond"
  | "connectionBurst"
  | "maxRateLimitedAddresses"
  | "maxHandshakes"
  | "handshakeTimeoutMs"
>;

/**
 * Limits the number of connections, and the number and age of those that have not finished their handshake. If there are too
 * many of those, the oldest is closed, because a real client finishes quickly.
 */
export class ConnectionLimiter {
  readonly #clock: Clock;
  readonly #limits: ConnectionLimits;
  readonly #rate: RateLimiter;
  readonly #sockets = new Set<Socket>();
  readonly #perClient = new Map<string, number>();
  /** Oldest first. */
  readonly #pending = new Map<Socket, Timer>();

  constructor({ clock }: { readonly clock: Clock }, limits: ConnectionLimits) {
    this.#clock = clock;
    this.#limits = limits;
    this.#rate = new RateLimiter({
      perSecond: limits.connectionsPerSecond,
      burst: limits.connectionBurst,
      maxSenders: limits.maxRateLimitedAddresses,
    });
  }

  /**
   * Registers a new connection as pending.
   *
   * @param client the key for the limits per client; undefined to exempt it
   * @returns false if a limit is reached
   */
  add(socket: Socket, client: string | undefined): boolean {
    if (!this.#hasRoom(client)) return false;
    const { maxHandshakes, handshakeTimeoutMs } = this.#limits;
    this.#sockets.add(socket);
    if (client !== undefined) this.#perClient.set(client, this.#countOf(client) + 1);
    socket.once("close", () => this.#remove(socket, client));
    this.#pending.set(
      socket,
      this.#clock.setTimer(() => socket.destroy(), handshakeTimeoutMs),
    );
    const [oldest] = this.#pending.keys();
    if (oldest !== undefined && this.#pending.size > maxHandshakes) {
      this.settle(oldest);
      oldest.destroy();
    }
    return true;
  }

  /** Marks the handshake as finished. The HTTP server's timeouts apply from here on. */
  settle(socket: Socket): void {
    this.#pending.get(socket)?.cancel();
    this.#pending.delete(socket);
  }

  /** Closes the connections that have not finished their handshake. */
  closePending(): void {
    for (const socket of this.#pending.keys()) socket.destroy();
  }

  closeAll(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  get size(): number {
    return this.#sockets.size;
  }

  get pending(): number {
    return this.#pending.size;
  }

  #hasRoom(client: string | undefined): boolean {
    const { maxConnections, maxConnectionsPerAddress } = this.#limits;
    if (this.#sockets.size >= maxConnections) return false;
    if (client === undefined) return true;
    if (this.#countOf(client) >= maxConnectionsPerAddress) return false;
    return this.#rate.take(client, this.#clock.monotonic()) === 0;
  }

  #countOf(client: string): number {
    return this.#perClient.get(client) ?? 0;
  }

  #remove(socket: Socket, client: string | undefined): void {
    this.settle(socket);
    this.#sockets.delete(socket);
    if (client === undefined) return;
    const left = this.#countOf(client) - 1;
    if (left <= 0) this.#perClient.delete(client);
    else this.#perClient.set(client, left);
  }
}
