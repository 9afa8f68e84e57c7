import { type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";
import { MeshError, statusOfCode } from "@pi-controller/schema";
import type { WebSocket } from "ws";

interface Components {
  readonly socket: WebSocket;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Options {
  readonly heartbeatMs: number;
  /** Returns why the stream must end, or undefined while the client may keep it. */
  readonly objection: () => MeshError | undefined;
}

/** Where a one-way stream writes: a WebSocket, or a response of server-sent events. */
export interface Outlet extends Pick<StreamSocket, "fail" | "isOpen" | "unsent" | "unsentBytes"> {
  /** @param position where a client that has this message can resume. A WebSocket ignores it */
  send(message: object, position?: string): void;
  /** Says that something may have been missed. A WebSocket has no such message. */
  sendGap?(position?: string): void;
}

/** An outlet that hands its messages to `send`, which can change them. */
export function withSend(outlet: Outlet, send: Outlet["send"]): Outlet {
  return {
    get isOpen() {
      return outlet.isOpen;
    },
    get unsent() {
      return outlet.unsent;
    },
    get unsentBytes() {
      return outlet.unsentBytes;
    },
    fail: (error) => outlet.fail(error),
    send,
  };
}

/** Produces the messages for one client. */
export interface Stream {
  /** Called once the socket is open. @throws MeshError if the stream is not available */
  start(): void;
  /** Called when sent data has left this process, so there may be room for more. */
  drained(): void;
  /** Takes a message from the client. Left out if the protocol has none. */
  receive?(message: Buffer): void;
  /** Sends a message that shows that the stream is alive. */
  heartbeat(): void;
  closed(): void;
}

/** If the protocol has no client messages, a client that sends this many is disconnected. */
const MAX_CLIENT_MESSAGES = 8;
/** How long a client may take to answer a close. */
const CLOSE_TIMEOUT_MS = 2_000;
/** A client that reads nothing and answers no ping for this many heartbeats is considered gone. */
const SILENT_HEARTBEATS = 2;

/** One client's WebSocket. It sends a stream's messages, detects a dead client, and closes with a reason. */
export class StreamSocket {
  readonly #components: Components;
  readonly #options: Options;
  #stream: Stream | undefined;
  /** Messages that the socket has not written yet. */
  #unsent = 0;
  /** When the last message was sent, on the monotonic clock. */
  #spokeAtMs = 0;
  #wasBlocked = false;
  #silentHeartbeats = 0;
  #clientMessages = 0;
  readonly #pingTimer: SingleTimer;
  readonly #quietTimer: SingleTimer;

  constructor(components: Components, options: Options) {
    this.#components = components;
    this.#options = options;
    this.#pingTimer = new SingleTimer(components.clock, () => this.#ping());
    this.#quietTimer = new SingleTimer(components.clock, () => this.#endQuiet());
  }

  /** @throws MeshError as `Stream.start` */
  start(stream: Stream): void {
    const { socket } = this.#components;
    this.#stream = stream;
    socket.on("message", (message: Buffer) => this.#receive(message));
    socket.on("pong", () => this.#heard());
    socket.on("close", () => {
      this.#pingTimer.cancel();
      this.#quietTimer.cancel();
      stream.closed();
    });
    this.#pingTimer.set(this.#options.heartbeatMs);
    this.#quietTimer.set(this.#options.heartbeatMs);
    stream.start();
  }

  get isOpen(): boolean {
    const { socket } = this.#components;
    return socket.readyState === socket.OPEN;
  }

  /** The number of messages that have not left this process yet. */
  get unsent(): number {
    return this.#unsent;
  }

  /** Their size in bytes. */
  get unsentBytes(): number {
    return this.#components.socket.bufferedAmount;
  }

  send(message: object): void {
    this.#spokeAtMs = this.#components.clock.monotonic();
    this.#unsent += 1;
    this.#components.socket.send(JSON.stringify(message), (error) => {
      // A socket that cannot be written closes itself, and emits its own event.
      if (error !== undefined && error !== null) return;
      if (this.#wasBlocked) this.#heard();
      this.#unsent -= 1;
      this.#stream?.drained();
    });
  }

  /** Stops reading from the client. Messages that have already arrived are still delivered. */
  pause(): void {
    this.#components.socket.pause();
  }

  resume(): void {
    const { socket } = this.#components;
    if (socket.isPaused) socket.resume();
  }

  /** Ends the stream if the client has lost its right to it. */
  recheck(): void {
    const objection = this.#options.objection();
    if (objection !== undefined) this.close(objection);
  }

  /** Ends the stream with an error, which may be an internal one. */
  fail(error: unknown): void {
    this.close(shownError(error, this.#components.logger));
  }

  close(error: MeshError): void {
    closeSocket(this.#components, error);
  }

  /** Sends a heartbeat after a period of silence. Checking the time here is cheaper than resetting a timer for each message. */
  #endQuiet(): void {
    const { heartbeatMs } = this.#options;
    const quietMs = this.#components.clock.monotonic() - this.#spokeAtMs;
    if (quietMs < heartbeatMs) return this.#quietTimer.set(heartbeatMs - quietMs);
    if (this.isOpen && this.#unsent === 0) this.#stream?.heartbeat();
    this.#quietTimer.set(heartbeatMs);
  }

  #ping(): void {
    const { socket } = this.#components;
    if (this.isOpen) this.recheck();
    if (this.#silentHeartbeats >= SILENT_HEARTBEATS) {
      socket.terminate();
      return;
    }
    this.#silentHeartbeats += 1;
    // The kernel accepts small messages even for a dead client, so only recovery from back-pressure is a sign of life.
    this.#wasBlocked = this.#unsent > 0;
    if (this.isOpen) socket.ping();
    this.#pingTimer.set(this.#options.heartbeatMs);
  }

  #heard(): void {
    this.#wasBlocked = false;
    this.#silentHeartbeats = 0;
  }

  #receive(message: Buffer): void {
    if (this.#stream?.receive !== undefined) {
      // A pong may be queued behind many requests.
      this.#heard();
      this.#stream.receive(message);
      return;
    }
    this.#clientMessages += 1;
    if (this.#clientMessages === MAX_CLIENT_MESSAGES) {
      this.#components.socket.close(1008, "This stream does not accept messages");
    }
  }
}

/** Converts an error for the client. An internal one is logged and hidden. */
export function shownError(error: unknown, logger: Logger): MeshError {
  if (error instanceof MeshError) return error;
  logger.error({ error }, "A stream failed");
  return new MeshError("INTERNAL", "Internal error: see the log of this node");
}

/** Closes a socket with the code for an error, and terminates it if the client does not respond. */
export function closeSocket({ socket, clock }: Omit<Components, "logger">, error: MeshError): void {
  socket.close(statusOfCode[error.code].webSocket, closeReason(error.message));
  const timer = clock.setTimer(() => socket.terminate(), CLOSE_TIMEOUT_MS);
  socket.once("close", () => timer.cancel());
}

/** A close reason holds 123 bytes (RFC 6455 section 5.5). */
function closeReason(message: string): string {
  const bytes = Buffer.from(message);
  if (bytes.length <= 123) return message;
  // Cut at a character boundary, so that the text stays valid UTF-8.
  return `${bytes.toString("utf8", 0, 116).replace(/\uFFFD$/, "")}...`;
}
