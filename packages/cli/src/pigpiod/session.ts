import { once } from "node:events";
import type { Socket } from "node:net";
import { type Clock, errorMessage } from "@pi-controller/runtime";
import { encodeResponse, type Request, type Result, requestDecoder } from "./frames.ts";

interface Components {
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  /** Must not reject. */
  readonly execute: (request: Request, session: Session) => Promise<Result>;
}

/** A client that sends more than this ahead of the answers is not read until they have been sent. */
const MAX_QUEUED = 16;
/** `pigs` sends the few commands of its command line back to back, and leaves. */
const ONE_SHOT = { maxIdleMs: 2_000, maxCommands: 1_000 };

/** One connection. Its commands run one at a time, in order, as in pigpiod. */
export class Session {
  readonly socket: Socket;
  /** Whether it has used a pin or a device. */
  hasUsedHardware = false;
  /** Whether it belongs to a pigpio library, all of which open a notification connection before they use a pin. */
  isLibrary = false;
  readonly #components: Components;
  readonly #closed = new AbortController();
  readonly #queue: Request[] = [];
  #working: Promise<void> | undefined;
  #idleSinceMs = 0;
  #idleMs = 0;
  #commands = 0;

  constructor(components: Components, socket: Socket) {
    this.#components = components;
    this.socket = socket;
  }

  /** Aborts when the connection closes. */
  get signal(): AbortSignal {
    return this.#closed.signal;
  }

  /** The number of commands that it has started. */
  get commands(): number {
    return this.#commands;
  }

  /**
   * Serves the connection until it closes and its last command has ended.
   *
   * @returns whether it was a one-shot client such as `pigs` that ran to its end, rather than a program
   */
  async serve(): Promise<{ readonly isOneShot: boolean }> {
    const { socket } = this;
    const decode = requestDecoder((request) => this.#queue.push(request));
    this.#idleSinceMs = this.#components.clock.monotonic();
    socket.on("data", (chunk: Buffer) => this.#receive(() => decode(chunk)));
    // A reset is how the connection of a killed program ends, and `close` follows.
    socket.on("error", () => {});
    await new Promise((resolve) => socket.once("close", resolve));
    this.#closed.abort(new Error("The program has disconnected"));
    const wasInterrupted = this.#working !== undefined;
    if (!wasInterrupted) this.#countIdleTime();
    await this.#working;
    const wasBrief = this.#idleMs <= ONE_SHOT.maxIdleMs && this.#commands <= ONE_SHOT.maxCommands;
    return { isOneShot: wasBrief && !wasInterrupted && !this.isLibrary };
  }

  #receive(decode: () => void): void {
    try {
      decode();
    } catch (error) {
      this.#components.warn(`Closed a connection: ${errorMessage(error)}`);
      this.socket.destroy();
      return;
    }
    if (this.#queue.length > MAX_QUEUED) this.socket.pause();
    if (this.#queue.length > 0) this.#working ??= this.#work();
  }

  async #work(): Promise<void> {
    const { socket, signal } = this;
    this.#countIdleTime();
    for (let request = this.#queue.shift(); request !== undefined; request = this.#queue.shift()) {
      this.#commands++;
      const result = await this.#components.execute(request, this);
      if (socket.destroyed) return;
      if (!socket.write(encodeResponse(request, result))) {
        const isDrained = await once(socket, "drain", { signal }).catch(() => false);
        if (isDrained === false) return;
      }
    }
    this.#working = undefined;
    this.#idleSinceMs = this.#components.clock.monotonic();
    socket.resume();
  }

  #countIdleTime(): void {
    this.#idleMs += this.#components.clock.monotonic() - this.#idleSinceMs;
  }
}
