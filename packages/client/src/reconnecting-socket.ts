import { backoffMs } from "@pi-controller/runtime/backoff";
import { MeshError, parseJson } from "@pi-controller/schema";
import { type AnswerSchema, parseAnswer } from "./open-answers.ts";
import { errorOfClose } from "./problem.ts";
import type { LinkStatus } from "./stream-status.ts";
import type { ClientClock, ClientRandom } from "./time.ts";

export interface SocketComponents {
  readonly WebSocket: typeof WebSocket;
  readonly clock: ClientClock;
  readonly random: ClientRandom;
}

interface SocketTiming {
  /** How long to wait for the peer's first message. */
  readonly connectTimeoutMs: number;
  readonly retry: { readonly initialMs: number; readonly maximumMs: number };
}

export interface SocketLink {
  readonly timing: SocketTiming;
  readonly url: (query: Readonly<Record<string, string | number | undefined>>) => URL;
  /** Value of the `Authorization` header; undefined when there is none to send. */
  readonly authorization: () => string | undefined | Promise<string>;
}

interface Options<Live> extends SocketLink {
  /** Called before each connection. */
  readonly query: () => Readonly<Record<string, string | number | undefined>>;
  /** The connection counts as dead after this much silence. The peer sends something every 15 s. */
  readonly deadAfterMs?: number | undefined;
  readonly onMessage: (data: unknown) => void;
  readonly onStatus?: ((status: LinkStatus<Live>) => void) | undefined;
}

export interface MovableSocket extends WebSocket {
  /** It was closed because the client has found another node, so there is no reason to wait. */
  readonly hasMoved?: boolean;
}

const DEAD_AFTER_MS = 40_000;

/** A WebSocket that reconnects with backoff and jitter, until it is closed or permanently refused. */
export class ReconnectingSocket<Live extends { readonly state: "live" }> {
  readonly #components: SocketComponents;
  readonly #options: Options<Live>;
  #socket: MovableSocket | undefined;
  #timer: { cancel(): void } | undefined;
  #status: LinkStatus<Live> = { state: "connecting", attempt: 1 };
  #failures = 0;

  constructor(components: SocketComponents, options: Options<Live>) {
    this.#components = components;
    this.#options = options;
  }

  get status(): LinkStatus<Live> {
    return this.#status;
  }

  open(): void {
    if (this.#status.state !== "closed") this.#connect();
  }

  close(): void {
    this.#end(null);
  }

  /** Skips the delay before the next attempt. */
  retryNow(): void {
    if (this.#status.state === "waiting") this.#connect();
  }

  /** Only call this while the status is `live`. */
  send(text: string): void {
    this.#socket?.send(text);
  }

  markLive(status: Live): void {
    this.#failures = 0;
    this.#report(status);
  }

  #connect(): void {
    this.#report({ state: "connecting", attempt: this.#failures + 1 });
    if (this.#status.state === "closed") return;
    const authorization = this.#options.authorization();
    if (!(authorization instanceof Promise)) {
      this.#connectAs(authorization);
      return;
    }
    const { status } = this;
    // The status has changed if the stream was closed meanwhile, or has begun another attempt.
    const current = (handle: () => void) => {
      if (this.#status === status) handle();
    };
    authorization.then(
      (header) => current(() => this.#connectAs(header)),
      (error: MeshError) => current(() => this.#lost(error)),
    );
  }

  #connectAs(authorization: string | undefined): void {
    const url = this.#options.url(this.#options.query());
    url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
    const socket = this.#newSocket(url, authorization);
    if (socket === undefined) return;
    this.#socket = socket;
    // An abandoned socket may still call back: only the current one counts.
    const current = (handle: () => void) => {
      if (this.#socket === socket) handle();
    };
    socket.addEventListener("message", (message: MessageEvent<unknown>) =>
      current(() => this.#receive(message.data)),
    );
    socket.addEventListener("close", ({ code, reason }) => current(() => this.#closed(code, reason)));
    this.#expectMessage(this.#options.timing.connectTimeoutMs);
  }

  #newSocket(url: URL, authorization: string | undefined): WebSocket | undefined {
    const { WebSocket } = this.#components;
    try {
      if (authorization === undefined) return new WebSocket(url);
      // Node's WebSocket takes headers in place of subprotocols; a browser's cannot send headers.
      return new (WebSocket as unknown as WebSocketWithHeaders)(url, { headers: { authorization } });
    } catch (error) {
      // A browser throws at once for a connection that it never allows, such as ws: from an https: page.
      const options = { cause: error };
      this.#end(new MeshError("PERMISSION_DENIED", `Cannot connect to ${url.host}`, options));
      return undefined;
    }
  }

  #expectMessage(withinMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#components.clock.setTimer(
      () => this.#lost(new MeshError("UNAVAILABLE", `No data from the peer for ${withinMs} ms`)),
      withinMs,
    );
  }

  /** Any message shows that the peer is alive. */
  #receive(data: unknown): void {
    this.#expectMessage(this.#options.deadAfterMs ?? DEAD_AFTER_MS);
    this.#options.onMessage(data);
  }

  #closed(closeCode: number, reason: string): void {
    const { error, permanent } = errorOfClose(closeCode, reason);
    if (permanent) this.#end(error);
    else this.#lost(error);
  }

  #lost(error: MeshError): void {
    const waitMs = this.#socket?.hasMoved ? 0 : backoffMs(++this.#failures, this.#options.timing.retry);
    this.#abandonSocket();
    // Jitter keeps many clients from reconnecting at the same moment.
    const retryInMs = Math.round(waitMs * (0.5 + this.#components.random.next() / 2));
    this.#timer = this.#components.clock.setTimer(() => this.#connect(), retryInMs);
    this.#report({ state: "waiting", retryInMs, error });
  }

  #end(error: MeshError | null): void {
    if (this.#status.state === "closed") return;
    this.#abandonSocket();
    this.#report({ state: "closed", error });
  }

  #abandonSocket(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.close();
  }

  #report(status: LinkStatus<Live>): void {
    this.#status = status;
    this.#options.onStatus?.(status);
  }
}

type WebSocketWithHeaders = new (
  url: URL,
  options: { readonly headers: Readonly<Record<string, string>> },
) => WebSocket;

/** Parses a message. Its kind may be one that this version does not know. @returns undefined if it is invalid */
export function messageOf<Message>(data: unknown, schema?: AnswerSchema<Message>): Message | undefined {
  const message = typeof data === "string" ? parseJson(data) : undefined;
  if (typeof message !== "object" || message === null) return undefined;
  return schema === undefined ? (message as Message) : parseAnswer(schema, message).data;
}
