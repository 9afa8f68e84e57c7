import type { Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type Answer, type Call, failed, type RequestHandlers } from "../request-handlers.ts";
import type { ConnectionGater, Introduction } from "./ports.ts";

/** The request method over which two peers introduce themselves. */
export const INTRODUCTION_METHOD = "trust.introduction";
/** The deadline for each stage of a member's handshake. A slow link or an overloaded peer needs that long, and starting over adds to the load. */
export const MEMBER_HANDSHAKE_TIMEOUT_MS = 15_000;
const STRANGER_INTRODUCTION_TIMEOUT_MS = 5_000;
/** Maximum number of requests per connection that may wait for the introduction. */
const MAX_WAITING = 64;

export interface GatingComponents {
  readonly clock: Clock;
  /** Decides which peers may connect, send requests and gossip. */
  readonly gater: ConnectionGater;
  /** The handshake on each new connection. Without it, connections are usable immediately. */
  readonly introduction?: Introduction | undefined;
}

/** Sends one introduction request, with a timeout. */
type AskPeer = (payload: Uint8Array, timeoutMs: number) => Promise<Uint8Array>;

/**
 * Tracks whether a connection is usable: from the end of this side's introduction until it closes. Without an
 * introduction, it is ready immediately.
 */
export class ConnectionReadiness {
  readonly peer: NodeId;
  readonly #components: GatingComponents;
  readonly #waiting = new Set<(error?: MeshError) => void>();
  /** Aborts this side's introduction when the connection closes. */
  #abandon: ((error: MeshError) => void) | undefined;
  #state: "introducing" | "ready" | MeshError;

  constructor(components: GatingComponents, peer: NodeId) {
    this.#components = components;
    this.peer = peer;
    this.#state = components.introduction === undefined ? "ready" : "introducing";
  }

  get isReady(): boolean {
    return this.#state === "ready";
  }

  /**
   * Runs this side's introduction, then releases the waiting requests. Call only once.
   *
   * @throws MeshError PERMISSION_DENIED if the gater rejects the peer afterwards, DEADLINE_EXCEEDED, or the
   * introduction's own error. The connection must not be used then
   */
  async introduce(ask: AskPeer): Promise<void> {
    try {
      await this.#runIntroduction(ask);
      if (!this.#components.gater.allows(this.peer)) throw notAllowed(this.peer);
    } catch (error) {
      this.close();
      throw error;
    }
    if (this.#state === "introducing") this.#settle("ready");
    if (this.#state !== "ready") throw this.#state;
  }

  /**
   * Resolves once the connection is ready.
   *
   * @throws MeshError UNAVAILABLE if it has closed, RESOURCE_EXHAUSTED if too many are waiting, CANCELLED if
   * the signal aborts
   */
  whenReady(signal?: AbortSignal): Promise<void> {
    if (this.#state === "ready") return Promise.resolve();
    if (this.#state !== "introducing") return Promise.reject(this.#state);
    if (signal?.aborted) return Promise.reject(noLongerWanted());
    if (this.#waiting.size >= MAX_WAITING) return Promise.reject(tooManyWait());
    return new Promise((resolve, reject) => {
      const settle = (error?: MeshError) => {
        this.#waiting.delete(settle);
        signal?.removeEventListener("abort", onAbort);
        if (error === undefined) resolve();
        else reject(error);
      };
      const onAbort = () => settle(noLongerWanted());
      signal?.addEventListener("abort", onAbort, { once: true });
      this.#waiting.add(settle);
    });
  }

  /** Marks the connection as closed, and rejects waiting and future requests. */
  close(): void {
    if (this.#state !== "introducing" && this.#state !== "ready") return;
    this.#settle(new MeshError("UNAVAILABLE", `The connection to ${this.peer} was closed`));
  }

  #settle(state: "ready" | MeshError): void {
    this.#state = state;
    if (state !== "ready") this.#abandon?.(state);
    for (const settle of [...this.#waiting]) settle(state === "ready" ? undefined : state);
  }

  #runIntroduction(ask: AskPeer): Promise<void> {
    const { clock, gater, introduction } = this.#components;
    if (introduction === undefined) return Promise.resolve();
    const timeoutMs = gater.allows(this.peer)
      ? MEMBER_HANDSHAKE_TIMEOUT_MS
      : STRANGER_INTRODUCTION_TIMEOUT_MS;
    const endMs = clock.monotonic() + timeoutMs;
    return new Promise((resolve, reject) => {
      this.#abandon = reject;
      const timer = clock.setTimer(() => reject(tooSlow(this.peer)), timeoutMs);
      void introduction
        .introduce(this.peer, (payload) => ask(payload, Math.max(0, endMs - clock.monotonic())))
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
  }
}

/** Never rejects: errors are returned as answers. */
export type GatedRequests = (call: Call, readiness: ConnectionReadiness) => Promise<Answer>;

/**
 * The only path to the request handlers. Checks the gater on every request, and holds requests until the connection
 * is ready. Only an allowed peer's introduction requests are answered earlier.
 */
export function gatedRequests(
  { clock, gater, introduction }: GatingComponents,
  handlers: RequestHandlers,
): GatedRequests {
  if (introduction !== undefined) {
    handlers.add(INTRODUCTION_METHOD, ({ from, payload }) => introduction.answer(from, payload));
  }
  return (call, readiness) => {
    const isDue = readiness.isReady || call.method === INTRODUCTION_METHOD;
    return isDue && gater.allows(call.from) ? handlers.answer(call) : answerOnceOpen(call, readiness);
  };

  async function answerOnceOpen(call: Call, readiness: ConnectionReadiness): Promise<Answer> {
    const arrivedMs = clock.monotonic();
    try {
      await readiness.whenReady(call.signal);
    } catch (error) {
      if (error instanceof MeshError) return failed(error);
      throw error;
    }
    if (!gater.allows(call.from)) return failed(notAllowed(call.from));
    const waitedMs = clock.monotonic() - arrivedMs;
    return handlers.answer({ ...call, timeoutMs: Math.max(0, call.timeoutMs - waitedMs) });
  }
}

/** The error for any traffic to or from a peer that the gater rejects. */
export function notAllowed(peer: NodeId): MeshError {
  return new MeshError("PERMISSION_DENIED", `${peer} is not allowed in this mesh`);
}

function tooSlow(peer: NodeId): MeshError {
  return new MeshError("DEADLINE_EXCEEDED", `The handshake with ${peer} timed out`);
}

function tooManyWait(): MeshError {
  const message = "Too many requests are waiting for this connection's handshake";
  return new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs: 1_000 });
}

function noLongerWanted(): MeshError {
  return new MeshError("CANCELLED", "The caller cancelled the request");
}
