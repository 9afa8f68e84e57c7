import { type ChannelAnswer, errorAnswer, MAX_CHANNEL_BATCH } from "@pi-controller/procedures";
import { type Clock, type Logger, SingleTimer } from "@pi-controller/runtime";
import { MeshError, type NodeId, parseJson } from "@pi-controller/schema";
import { type Stream, type StreamSocket, shownError } from "./stream-socket.ts";

export interface ChannelStreamComponents {
  readonly socket: Pick<
    StreamSocket,
    "close" | "isOpen" | "pause" | "recheck" | "resume" | "send" | "unsentBytes"
  >;
  /** Runs a batch. @returns the answers to its first requests */
  readonly call: (requests: readonly unknown[]) => Promise<readonly ChannelAnswer[]>;
  /** Charges a call to the rate limits. @returns 0, or the ms to wait before trying again */
  readonly admit: () => number;
  readonly audit: (request: unknown, answer: ChannelAnswer) => void;
  readonly onClosed: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Waiting {
  /** Not validated. */
  readonly request: unknown;
  readonly bytes: number;
}

/** The limit on a batch, well below that of a call between peers. */
const MAX_BATCH_BYTES = 64 * 1024;
/** The socket is not read while this much waits, so TCP slows the client down. */
const MAX_WAITING = { requests: 512, bytes: 256 * 1024 };
/** No more requests run while the client has this much left to read. */
const MAX_UNSENT_BYTES = 128 * 1024;
/** How long requests may run after the login was last checked. A change of rights ends the channel at once. */
const RECHECK_MS = 100;

/**
 * Answers one client's requests in order. Only one call is under way at a time, and the requests that arrive meanwhile form the
 * next batch. So a client that does not wait for answers gets more done per call, but never more calls than the others.
 */
export class ChannelStream implements Stream {
  readonly #components: ChannelStreamComponents;
  readonly #node: NodeId;
  readonly #waiting: Waiting[] = [];
  readonly #timer: SingleTimer;
  #waitingBytes = 0;
  #isCalling = false;
  #checkedMs = Number.NEGATIVE_INFINITY;

  constructor(components: ChannelStreamComponents, options: { readonly node: NodeId }) {
    this.#components = components;
    this.#node = options.node;
    this.#timer = new SingleTimer(components.clock, () => this.#next());
  }

  start(): void {
    this.#components.socket.send({ kind: "hello", node: this.#node });
  }

  receive(message: Buffer): void {
    if (!this.#components.socket.isOpen) return;
    // Invalid JSON is refused in its turn, like any other invalid request.
    this.#waiting.push({ request: parseJson(message.toString()) ?? null, bytes: message.length });
    this.#waitingBytes += message.length;
    if (this.#isFull()) this.#components.socket.pause();
    this.#next();
  }

  drained(): void {
    this.#next();
  }

  heartbeat(): void {
    this.#components.socket.send({ kind: "heartbeat" });
  }

  closed(): void {
    this.#timer.cancel();
    this.#waiting.length = 0;
    this.#components.onClosed();
  }

  #next(): void {
    const { admit, clock, socket } = this.#components;
    if (this.#isCalling || this.#timer.isSet || this.#waiting.length === 0) return;
    if (clock.monotonic() - this.#checkedMs >= RECHECK_MS) {
      this.#checkedMs = clock.monotonic();
      socket.recheck();
    }
    if (!socket.isOpen || socket.unsentBytes >= MAX_UNSENT_BYTES) return;
    const waitMs = admit();
    if (waitMs > 0) this.#timer.set(waitMs);
    else void this.#runBatch();
  }

  /** Never rejects. */
  async #runBatch(): Promise<void> {
    const { audit, socket } = this.#components;
    const requests = batchOf(this.#waiting);
    this.#isCalling = true;
    const answers = await this.#answer(requests);
    for (const [index, answer] of answers.entries()) {
      audit(requests[index], answer);
      if (socket.isOpen) socket.send(answer);
    }
    for (const { bytes } of this.#waiting.splice(0, answers.length)) this.#waitingBytes -= bytes;
    if (!this.#isFull()) socket.resume();
    // A call to this node may finish without any I/O, so let everything else run before the next one.
    if (this.#waiting.length > 0) await new Promise((resolve) => setImmediate(resolve));
    this.#isCalling = false;
    this.#next();
  }

  /** If the call fails, each of its requests gets the error, and may or may not have run. */
  async #answer(requests: readonly unknown[]): Promise<readonly ChannelAnswer[]> {
    const { call, socket, logger } = this.#components;
    try {
      return await call(requests);
    } catch (error) {
      if (error instanceof MeshError && error.code === "UNAUTHENTICATED") socket.close(error);
      const answer = errorAnswer(shownError(error, logger));
      return requests.map(() => answer);
    }
  }

  #isFull(): boolean {
    return this.#waiting.length >= MAX_WAITING.requests || this.#waitingBytes >= MAX_WAITING.bytes;
  }
}

/** The first requests that fit into a call, and at least one. */
function batchOf(waiting: readonly Waiting[]): readonly unknown[] {
  const requests: unknown[] = [];
  let total = 0;
  for (const { request, bytes } of waiting) {
    total += bytes;
    if (requests.length === MAX_CHANNEL_BATCH || (requests.length > 0 && total > MAX_BATCH_BYTES)) break;
    requests.push(request);
  }
  return requests;
}
