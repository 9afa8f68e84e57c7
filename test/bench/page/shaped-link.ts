import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

export interface LinkOptions {
  /** In each direction. */
  readonly bitsPerSecond: number;
  readonly roundTripMs: number;
}

/** The payload of a TCP segment on Ethernet. */
const SEGMENT_BYTES = 1448;

/** One direction of a link. All connections share its rate and its queue. */
class Direction {
  readonly #options: LinkOptions;
  readonly #queue: { readonly dueAt: number; readonly deliver: () => void }[] = [];
  #idleAt = 0;

  constructor(options: LinkOptions) {
    this.#options = options;
  }

  /** Calls `deliver` when that many bytes would have crossed the link. */
  send(bytes: number, deliver: () => void): void {
    const { bitsPerSecond, roundTripMs } = this.#options;
    this.#idleAt = Math.max(this.#idleAt, performance.now()) + (bytes * 8000) / bitsPerSecond;
    this.#queue.push({ dueAt: this.#idleAt + roundTripMs / 2, deliver });
    if (this.#queue.length === 1) this.#deliverDue();
  }

  #deliverDue(): void {
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      const waitMs = next.dueAt - performance.now();
      if (waitMs > 0) {
        setTimeout(() => this.#deliverDue(), waitMs);
        return;
      }
      this.#queue.shift();
      next.deliver();
    }
  }
}

/** A TCP proxy on loopback with the rate and delay of a slower link. It models the handshake, but not slow start or loss. */
export class ShapedLink {
  readonly #up: Direction;
  readonly #down: Direction;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  constructor(options: LinkOptions) {
    this.#up = new Direction(options);
    this.#down = new Direction(options);
  }

  /** @returns a port that leads to `port` through this link */
  async forward(port: number): Promise<number> {
    const server = createServer({ noDelay: true }, (client) => {
      const target = connect({ host: "127.0.0.1", port, noDelay: true });
      this.#track(client);
      this.#track(target);
      carry(target, client, this.#down);
      // The client's first bytes wait for SYN and SYN-ACK.
      this.#up.send(0, () => this.#down.send(0, () => carry(client, target, this.#up)));
    });
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  }

  /** Closes all connections, so that the next request needs a new one. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    this.disconnect();
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    // Browsers reset their connections. `close` follows every error.
    socket.on("error", () => {}).on("close", () => this.#sockets.delete(socket));
  }
}

function carry(from: Socket, to: Socket, direction: Direction): void {
  from.on("data", (data: Buffer) => {
    for (let at = 0; at < data.length; at += SEGMENT_BYTES) {
      const segment = data.subarray(at, at + SEGMENT_BYTES);
      direction.send(segment.length, () => to.write(segment));
    }
  });
  from.on("close", () => direction.send(0, () => to.end()));
}
