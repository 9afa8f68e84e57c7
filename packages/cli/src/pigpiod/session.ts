import type { Socket } from "node:net";
import { type Clock, errorMessage, sleep } from "@pi-controller/runtime";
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

/** One connection. As in pigpiod, its commands run one at a time and in order, even those that the client does not wait for. */
export class Session {
  readonly socket: Socket;
  /** Whether it has used a pin or a device. */
  hasUsedHardware = false;
  /** Whether it belongs to a pigpio library, all of which open a notification connection before they use a pin. */
  isLibrary = false;
  /** Whether a command was aborted because the client had disconnected. */
  wasInterrupted = false;
  readonly #components: Components;
  readonly #left = new AbortController();
  readonly #delays = new AbortController();
  readonly #queue: Request[] = [];
  #working: Promise<void> | undefined;
  #idleSinceMs = 0;
  #idleMs = 0;
  #commands = 0;

  constructor(components: Components, socket: Socket) {
    this.#components = components;
    this.socket = socket;
  }

  /** Aborts when the client has stopped sending. Its remaining commands still run, but do not wait for a node that is down. */
  get signal(): AbortSignal {
    return this.#left.signal;
  }

  /** The number of commands that it has started. */
  get commands(): number {
    return this.#commands;
  }

  /** The commands that the client has sent without waiting for the current one. */
  get queued(): readonly Request[] {
    return this.#queue;
  }

  /**
   * Serves the connection until the client stops sending and its last command has ended.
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
    await new Promise((resolve) => socket.once("end", resolve).once("close", resolve));
    this.#left.abort(new Error("The program has disconnected"));
    // `pigs` waits for each answer, so nothing follows the delay during which it is killed.
    if (this.#queue.length === 0) this.#delays.abort(this.signal.reason);
    if (this.#working === undefined) this.#countIdleTime();
    await this.#working;
    socket.destroySoon();
    const wasBrief = this.#idleMs <= ONE_SHOT.maxIdleMs && this.#commands <= ONE_SHOT.maxCommands;
    return { isOneShot: wasBrief && !this.wasInterrupted && !this.isLibrary };
  }

  /** @throws the reason of `signal` if the client leaves with no command waiting for the delay's end */
  delay(durationMs: number): Promise<void> {
    return sleep(this.#components.clock, durationMs, this.#delays.signal);
  }

  /** Closes the connection, and drops the commands that have not started. */
  close(): void {
    this.#queue.length = 0;
    this.socket.destroy();
    if (this.signal.aborted) this.#delays.abort(this.signal.reason);
  }

  #receive(decode: () => void): void {
    try {
      decode();
    } catch (error) {
      this.#components.warn(`Closed a connection: ${errorMessage(error)}`);
      this.close();
      return;
    }
    if (this.#queue.length > MAX_QUEUED) this.socket.pause();
    if (this.#queue.length > 0) this.#working ??= this.#work();
  }

  async #work(): Promise<void> {
    this.#countIdleTime();
    for (let request = this.#queue.shift(); request !== undefined; request = this.#queue.shift()) {
      this.#commands++;
      const result = await this.#components.execute(request, this);
      await this.#send(encodeResponse(request, result));
    }
    this.#working = undefined;
    this.#idleSinceMs = this.#components.clock.monotonic();
    this.socket.resume();
  }

  /** Waits for a client that reads slowly. A write's callback is also called when the connection breaks. */
  #send(response: Buffer): Promise<void> {
    return new Promise((resolve) => {
      if (!this.socket.writable || this.socket.write(response, () => resolve())) resolve();
    });
  }

  #countIdleTime(): void {
    this.#idleMs += this.#components.clock.monotonic() - this.#idleSinceMs;
  }
}
