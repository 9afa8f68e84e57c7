import type { Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type Answer, type Call, failed, type RequestHandlers } from "../request-handlers.ts";
import type { ConnectionGater, Introduction } from "./ports.ts";

/** The request method over which two peers introduce themselves. */
export const INTRODUCTION_METHOD = "trust.introduction";
/** A peer that has not introduced itself by then is not waited for. */
const INTRODUCTION_TIMEOUT_MS = 5_000;
/** Most requests of one connection that wait for its introduction. */
const MAX_WAITING = 64;

export interface GatingComponents {
  readonly clock: Clock;
  /** Who may be connected to, ask, and be heard. */
  readonly gater: ConnectionGater;
  /** What comes first on each connection; without it, connections are used at once. */
  readonly introduction?: Introduction | undefined;
}

/** Sends one request of the introduction, which must end within the time given. */
type AskPeer = (payload: Uint8Array, timeoutMs: number) => Promise<Uint8Array>;

/**
 * Whether one connection may be used: not before this side's introduction has ended, and then until it closes.
 * Without an introduction it is ready from the beginning.
 */
export class Readiness {
  readonly peer: NodeId;
  readonly #components: GatingComponents;
  readonly #waiting = new Set<(error?: MeshError) => void>();
  /** Ends this side's introduction when the connection closes. */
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
   * Runs this side's introduction, then lets in what waits. To be called once.
   *
   * @throws MeshError PERMISSION_DENIED when the gater does not let the peer in after it, DEADLINE_EXCEEDED, or
   *   whatever the introduction threw: the connection must not be used then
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
   * Resolves once it is ready.
   *
   * @throws MeshError UNAVAILABLE when it has closed, RESOURCE_EXHAUSTED when too many wait already, CANCELLED
   *   when the signal aborts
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

  /** Lets nothing in any more: the connection is gone. */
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
    const { clock, introduction } = this.#components;
    if (introduction === undefined) return Promise.resolve();
    const endMs = clock.monotonic() + INTRODUCTION_TIMEOUT_MS;
    return new Promise((resolve, reject) => {
      this.#abandon = reject;
      const timer = clock.setTimer(() => reject(tooSlow(this.peer)), INTRODUCTION_TIMEOUT_MS);
      void introduction
        .introduce(this.peer, (payload) => ask(payload, Math.max(0, endMs - clock.monotonic())))
        .then(resolve, reject)
        .finally(() => timer.cancel());
    });
  }
}

/** Never rejects: whatever happens becomes an answer. */
export type GatedRequests = (call: Call, readiness: Readiness) => Promise<Answer>;

/**
 * The one way to the request handlers: asks the gater at each request, and keeps all but the introduction waiting
 * until the connection has been introduced.
 */
export function gatedRequests(
  { clock, gater, introduction }: GatingComponents,
  handlers: RequestHandlers,
): GatedRequests {
  if (introduction !== undefined) {
    handlers.add(INTRODUCTION_METHOD, ({ from, payload }) => introduction.answer(from, payload));
  }
  return (call, readiness) => {
    if (!gater.allows(call.from)) return Promise.resolve(failed(notAllowed(call.from)));
    if (readiness.isReady || call.method === INTRODUCTION_METHOD) return handlers.answer(call);
    return answerOnceOpen(call, readiness);
  };

  async function answerOnceOpen(call: Call, readiness: Readiness): Promise<Answer> {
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

/** Why nothing is taken from a peer, and nothing sent to it. */
export function notAllowed(peer: NodeId): MeshError {
  return new MeshError("PERMISSION_DENIED", `${peer} is not allowed in this mesh`);
}

function tooSlow(peer: NodeId): MeshError {
  return new MeshError("DEADLINE_EXCEEDED", `${peer} did not introduce itself in time`);
}

function tooManyWait(): MeshError {
  const message = "Too many requests wait for the introduction of this connection";
  return new MeshError("RESOURCE_EXHAUSTED", message, { retryAfterMs: 1_000 });
}

function noLongerWanted(): MeshError {
  return new MeshError("CANCELLED", "The caller gave up");
}
