import { abortable, type Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { MAX_REQUEST_BYTES, type RequestOptions } from "./network.ts";
import { type Answer, failed } from "./request-handlers.ts";

/** This peer's outstanding requests on one connection. Each settles exactly once. */
export class PendingRequests {
  readonly #clock: Clock;
  readonly #outstanding = new Map<number, (answer: Answer) => void>();
  #lastId = 0;

  constructor(components: { clock: Clock }) {
    this.#clock = components.clock;
  }

  get size(): number {
    return this.#outstanding.size;
  }

  has(id: number): boolean {
    return this.#outstanding.has(id);
  }

  /**
   * Starts a request and waits for its response.
   *
   * @param wire `send` transmits the request; `abandon` cancels it remotely, at the deadline or on abort
   * @throws MeshError DEADLINE_EXCEEDED, CANCELLED, or the error in the response
   */
  run(
    method: string,
    options: RequestOptions,
    wire: { send(id: number): void; abandon(id: number): void },
  ): Promise<Uint8Array> {
    const id = this.#nextId();
    return new Promise((resolve, reject) => {
      const settle = (answer: Answer) => {
        if (!this.#outstanding.delete(id)) return;
        timer.cancel();
        options.signal?.removeEventListener("abort", onAbort);
        if (answer.ok) resolve(answer.payload);
        else reject(new MeshError(answer.code, answer.message, answer.details));
      };
      const onAbort = () => {
        settle(failed(cancelled(method)));
        wire.abandon(id);
      };
      const timer = this.#clock.setTimer(() => {
        settle(failed(tooLate(method, options.timeoutMs)));
        wire.abandon(id);
      }, options.timeoutMs);
      this.#outstanding.set(id, settle);
      options.signal?.addEventListener("abort", onAbort, { once: true });
      wire.send(id);
    });
  }

  /** A response to an abandoned request is dropped. */
  settle(id: number, answer: Answer): void {
    this.#outstanding.get(id)?.(answer);
  }

  /** Fails all outstanding requests, for example when the connection is lost. */
  failAll(error: MeshError): void {
    for (const settle of this.#outstanding.values()) settle(failed(error));
  }

  /** Wraps at 32 bits, skipping ids that are still in use. */
  #nextId(): number {
    do {
      this.#lastId = (this.#lastId + 1) >>> 0;
    } while (this.#outstanding.has(this.#lastId));
    return this.#lastId;
  }
}

/** @throws MeshError RESOURCE_EXHAUSTED for a payload over the limit, CANCELLED when already aborted */
export function checkRequest(method: string, payload: Uint8Array, signal: AbortSignal | undefined): void {
  if (payload.byteLength > MAX_REQUEST_BYTES) {
    throw new MeshError(
      "RESOURCE_EXHAUSTED",
      `The ${method} request of ${payload.byteLength} bytes exceeds the limit of ${MAX_REQUEST_BYTES} bytes`,
    );
  }
  if (signal?.aborted) throw cancelled(method);
}

/**
 * Waits for a prerequisite of a request. The work continues even if the request is cancelled.
 *
 * @throws MeshError CANCELLED as soon as the request is cancelled, or the error of `work`
 */
export async function unlessCancelled<T>(
  work: Promise<T>,
  method: string,
  signal: AbortSignal | undefined,
): Promise<T> {
  const result = await abortable(work, signal).catch((error: unknown) => {
    throw signal?.aborted ? cancelled(method) : error;
  });
  if (signal?.aborted) throw cancelled(method);
  return result;
}

export function cancelled(method: string): MeshError {
  return new MeshError("CANCELLED", `The ${method} request was cancelled`);
}

export function tooLate(method: string, timeoutMs: number): MeshError {
  return new MeshError("DEADLINE_EXCEEDED", `No response to ${method} within ${Math.round(timeoutMs)} ms`);
}

/** A request failed before it was sent, because there was no connection to its peer. */
export class NotConnectedError extends MeshError {
  readonly peer: NodeId;

  /**
   * @param reason as in `DialResult`. The addresses in it are for the log and the link map, and are left out
   * @param name the peer's name, if that is known
   */
  constructor(peer: NodeId, reason: string, name: string = peer) {
    const causes = new Set(reason.split("; ").map((each) => each.replace(/^\/\S+: /, "")));
    super("UNAVAILABLE", `No connection to ${name}: ${[...causes].join("; ")}`);
    this.peer = peer;
  }
}

export function isNotConnected(error: unknown, peer: NodeId): boolean {
  return error instanceof NotConnectedError && error.peer === peer;
}
