import { channelAnswerSchema } from "@pi-controller/procedures/contract";
import { MeshError, type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { ProcedureStreamStatus } from "./procedure-stream.ts";
import {
  messageOf,
  ReconnectingSocket,
  type SocketComponents,
  type SocketLink,
} from "./reconnecting-socket.ts";
import type { ClientClock } from "./time.ts";

export interface ChannelOptions {
  /** Reports on the connection to the peer. */
  readonly onStatus?: (status: ProcedureStreamStatus) => void;
  /** How long a request waits for a connection before it fails with UNAVAILABLE. Defaults to the client's timeout. */
  readonly timeoutMs?: number;
  /**
   * Whether a read, write or renewal is sent once more after a lost connection, if no other request was unanswered. It is the
   * default of a failover client.
   */
  readonly resends?: boolean;
}

interface Options extends ChannelOptions, SocketLink {
  readonly node: NodeId;
  readonly timeoutMs: number;
}

interface Request {
  readonly text: string;
  readonly mayResend: boolean;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: MeshError) => void;
}

/** The peer closes a connection that sends a longer message. */
const MAX_REQUEST_LENGTH = 64 * 1024;
/** Requests that are sent before their answers arrive. */
const WINDOW = 256;
const MAX_UNSENT = 65_536;

const messageSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("hello"), node: nodeIdSchema }),
  ...channelAnswerSchema.options,
]);

/**
 * Sends requests over a WebSocket that reconnects. The peer answers them in order. Except with `resends`, a request that
 * was under way when the connection was lost fails, and may or may not have run.
 */
export class Channel {
  readonly #clock: ClientClock;
  readonly #options: Options;
  readonly #socket: ReconnectingSocket<Extract<ProcedureStreamStatus, { state: "live" }>>;
  readonly #unsent: Request[] = [];
  readonly #unanswered: Request[] = [];
  /** Runs while requests wait for a connection. */
  #timer: { cancel(): void } | undefined;

  constructor(components: SocketComponents, options: Options) {
    this.#clock = components.clock;
    this.#options = options;
    this.#socket = new ReconnectingSocket(components, {
      ...options,
      query: () => ({ node: options.node }),
      onMessage: (data) => this.#receive(data),
      onStatus: (status) => this.#onStatus(status),
    });
  }

  get status(): ProcedureStreamStatus {
    return this.#socket.status;
  }

  open(): void {
    this.#socket.open();
  }

  close(): void {
    this.#socket.close();
  }

  /**
   * @param isIdempotent whether running it twice in a row is the same as running it once
   * @returns the result, not validated
   * @throws MeshError from the peer; UNAVAILABLE without a connection; CANCELLED once closed
   */
  request(request: object, isIdempotent = false): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const text = JSON.stringify(request);
      if (text.length > MAX_REQUEST_LENGTH) {
        throw new MeshError("INVALID_ARGUMENT", `The request is longer than ${MAX_REQUEST_LENGTH} bytes`);
      }
      if (this.#unsent.length >= MAX_UNSENT) {
        throw new MeshError("RESOURCE_EXHAUSTED", `${MAX_UNSENT} requests are waiting to be sent`);
      }
      this.#unsent.push({ text, mayResend: isIdempotent && this.#options.resends === true, resolve, reject });
      this.#flush();
    });
  }

  #flush(): void {
    const { status } = this;
    if (status.state === "closed") {
      this.#failUnsent(status.error ?? closedByCaller());
    } else if (status.state === "live") {
      this.#cancelTimer();
      for (const request of this.#unsent.splice(0, WINDOW - this.#unanswered.length)) {
        this.#unanswered.push(request);
        this.#socket.send(request.text);
      }
    } else if (this.#unsent.length > 0) {
      const { timeoutMs } = this.#options;
      this.#timer ??= this.#clock.setTimer(
        () => this.#failUnsent(new MeshError("UNAVAILABLE", `No connection to the peer for ${timeoutMs} ms`)),
        timeoutMs,
      );
    }
  }

  #receive(data: unknown): void {
    const message = messageOf(data, messageSchema);
    if (message === undefined) return;
    if (message.kind === "hello") {
      this.#socket.markLive({ state: "live", node: message.node });
      return;
    }
    if (message.kind !== "result" && message.kind !== "error") return;
    const request = this.#unanswered.shift();
    if (message.kind === "result") request?.resolve(message.result);
    else {
      const { code, detail, manual, reason = code, retryAfterMs } = message;
      request?.reject(
        new MeshError(code, detail, {
          reason,
          ...(retryAfterMs !== undefined && { retryAfterMs }),
          ...(manual !== undefined && { manual }),
        }),
      );
    }
    if (this.#unsent.length > 0) this.#flush();
  }

  #onStatus(status: ProcedureStreamStatus): void {
    const [first] = this.#unanswered;
    // Repeating several writes could add a pulse.
    if (status.state === "waiting" && this.#unanswered.length === 1 && first?.mayResend === true) {
      this.#unanswered.length = 0;
      this.#unsent.unshift({ ...first, mayResend: false });
    } else if (status.state === "waiting" || status.state === "closed") {
      const error = status.error ?? closedByCaller();
      for (const { reject } of this.#unanswered.splice(0)) reject(error);
      // They were made after those that have just failed, and may depend on them.
      if (this.#timer === undefined) this.#failUnsent(error);
    }
    this.#flush();
    this.#options.onStatus?.(status);
  }

  #failUnsent(error: MeshError): void {
    this.#cancelTimer();
    for (const { reject } of this.#unsent.splice(0)) reject(error);
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}

function closedByCaller(): MeshError {
  return new MeshError("CANCELLED", "The channel is closed");
}
