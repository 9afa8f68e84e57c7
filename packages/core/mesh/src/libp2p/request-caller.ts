import type { Stream } from "@libp2p/interface";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { RequestOptions } from "../network.ts";
import { PendingRequests } from "../request-calls.ts";
import type { Answer } from "../request-handlers.ts";
import { type ByteBudget, PayloadAssembler } from "./payload-assembler.ts";
import type { Frame } from "./request-frames.ts";
import { RequestOutbox, readFrames } from "./request-stream.ts";

/** Limit on concurrent requests to one peer. Matches the limit on the answering side. */
const MAX_REQUESTS = 256;
/** A request that times out casts doubt on the connection if nothing at all has arrived for this long. */
const QUIET_MS = 1_000;

/** Sends requests over one outbound stream and receives the responses. */
export class RequestCaller {
  readonly #clock: Clock;
  readonly #budget: ByteBudget;
  readonly #stream: Stream;
  readonly #outbox: RequestOutbox;
  readonly #calls: PendingRequests;
  readonly #answers = new Map<number, PayloadAssembler>();
  #ping: { readonly id: number; readonly sentMs: number } | undefined;
  #lastPingId = 0;
  #pingWithNextRequest = false;
  #unansweredSinceMs: number | undefined;
  #roundTripMs: number | null = null;
  #heardMs: number;
  #open = true;
  #isInDoubt = false;

  constructor(components: { clock: Clock; budget: ByteBudget; stream: Stream }) {
    this.#stream = components.stream;
    this.#clock = components.clock;
    this.#budget = components.budget;
    this.#outbox = new RequestOutbox(components.stream);
    this.#calls = new PendingRequests(components);
    this.#heardMs = components.clock.monotonic();
  }

  /** @param onMalformed called once if the peer sends an invalid frame, which closes the stream */
  start(onMalformed: (error: MeshError) => void): void {
    readFrames(this.#stream, {
      onFrame: (frame) => this.#onFrame(frame),
      onMalformed,
      onClose: () => this.#onClose(),
    });
  }

  get open(): boolean {
    return this.#open;
  }

  /** The number of requests awaiting a response. */
  get pending(): number {
    return this.#calls.size;
  }

  /** Round-trip time of the last ping; null until the first pong. */
  get roundTripMs(): number | null {
    return this.#roundTripMs;
  }

  /** When the last frame arrived, in monotonic ms. */
  get heardMs(): number {
    return this.#heardMs;
  }

  /** When the first ping since the last frame was sent, in monotonic ms; undefined if there was none. */
  get unansweredSinceMs(): number | undefined {
    return this.#unansweredSinceMs;
  }

  /** Whether a request has timed out on a quiet connection, and no frame has arrived since. */
  get isInDoubt(): boolean {
    return this.#isInDoubt;
  }

  /** @throws MeshError as `Network.request` */
  async request(method: string, payload: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    if (!this.#open) throw new MeshError("UNAVAILABLE", "The connection was lost");
    if (this.#calls.size >= MAX_REQUESTS || !this.#outbox.accepts(payload.byteLength)) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `Cannot send ${method}: too many requests to this peer are pending`,
        { retryAfterMs: 1_000 },
      );
    }
    if (this.#pingWithNextRequest) {
      this.#pingWithNextRequest = false;
      this.#outbox.queueFrame(this.#nextPing());
    }
    const sentMs = this.#clock.monotonic();
    return this.#calls.run(method, options, {
      send: (id) =>
        this.#outbox.sendMessage(id, payload, (part) => ({
          kind: "request",
          id,
          timeoutMs: options.timeoutMs,
          totalBytes: payload.byteLength,
          method,
          part,
        })),
      abandon: (id) => {
        this.#outbox.drop(id);
        this.#dropAnswer(id);
        if (this.#open && this.#outbox.accepts(0)) this.#outbox.sendFrame({ kind: "cancel", id });
        if (options.signal?.aborted !== true) this.#onTimeout(sentMs);
      },
    });
  }

  /** The next request can then take another path, seconds before the keep-alive would notice. The pong ends the doubt. */
  #onTimeout(sentMs: number): void {
    if (this.#isInDoubt || this.#clock.monotonic() - Math.max(sentMs, this.#heardMs) < QUIET_MS) return;
    this.#isInDoubt = true;
    this.ping();
  }

  /** Sends a ping. The pong updates `heardMs` and `roundTripMs`. */
  ping(): void {
    if (this.#open && this.#outbox.accepts(0)) this.#outbox.sendFrame(this.#nextPing());
  }

  /**
   * Call at the end of every keep-alive interval. Each interval has one ping: in the packet of its first request, where
   * it wakes neither peer, or else now.
   */
  keepAlive(): void {
    if (this.#pingWithNextRequest) this.ping();
    this.#pingWithNextRequest = true;
  }

  #nextPing(): Frame {
    const sentMs = this.#clock.monotonic();
    this.#lastPingId = (this.#lastPingId + 1) >>> 0;
    this.#ping = { id: this.#lastPingId, sentMs };
    this.#unansweredSinceMs ??= sentMs;
    return { kind: "ping", id: this.#lastPingId };
  }

  #onFrame(frame: Frame): void {
    this.#heardMs = this.#clock.monotonic();
    this.#unansweredSinceMs = undefined;
    this.#isInDoubt = false;
    switch (frame.kind) {
      case "answer":
        if (!this.#calls.has(frame.id)) break;
        if (this.#answers.has(frame.id))
          throw new MeshError("INVALID_ARGUMENT", "The peer sent a duplicate response");
        this.#answers.set(frame.id, new PayloadAssembler(this.#budget, frame.totalBytes));
        this.#add(frame.id, frame.part);
        break;
      case "more":
        this.#add(frame.id, frame.part);
        break;
      case "error":
        this.#settle(frame.id, frame.error);
        break;
      case "pong":
        if (frame.id === this.#ping?.id) this.#roundTripMs = this.#heardMs - this.#ping.sentMs;
        break;
      case "request":
      case "cancel":
      case "ping":
        throw new MeshError(
          "INVALID_ARGUMENT",
          `The peer sent an unexpected ${frame.kind} frame on an outbound stream`,
        );
    }
  }

  /** Parts of the response to an abandoned request are dropped. */
  #add(id: number, part: Uint8Array): void {
    const assembly = this.#answers.get(id);
    if (assembly === undefined) return;
    if (!assembly.add(part)) {
      const message = "Too much response data is in flight";
      this.#settle(id, { ok: false, code: "RESOURCE_EXHAUSTED", message, details: {} });
    } else if (assembly.complete) {
      this.#settle(id, { ok: true, payload: assembly.payload() });
    }
  }

  #settle(id: number, answer: Answer): void {
    this.#dropAnswer(id);
    this.#calls.settle(id, answer);
  }

  #dropAnswer(id: number): void {
    this.#answers.get(id)?.release();
    this.#answers.delete(id);
  }

  #onClose(): void {
    this.#open = false;
    this.#outbox.clear();
    for (const id of this.#answers.keys()) this.#dropAnswer(id);
    this.#calls.failAll(new MeshError("UNAVAILABLE", "The connection was lost"));
  }
}
