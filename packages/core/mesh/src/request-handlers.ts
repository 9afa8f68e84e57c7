import type { Clock, Logger, Timer, Unsubscribe } from "@pi-controller/runtime";
import { type ErrorCode, type ErrorDetails, MeshError, type NodeId } from "@pi-controller/schema";
import { type IncomingRequest, MAX_REQUEST_BYTES, type RequestHandler } from "./network.ts";

/** The outcome of a request, as sent on the wire. */
export type Answer =
  | { readonly ok: true; readonly payload: Uint8Array }
  | {
      readonly ok: false;
      readonly code: ErrorCode;
      readonly message: string;
      readonly details: ErrorDetails;
    };

/** An incoming request. Its deadline is sent as the time remaining. */
export interface Call {
  readonly from: NodeId;
  readonly method: string;
  readonly payload: Uint8Array;
  readonly timeoutMs: number;
  /** Aborts when the caller cancels or the connection is lost. */
  readonly signal: AbortSignal;
}

/**
 * A call as its handler sees it. The signal and its timer are created lazily, because most handlers answer at
 * once without them, and together they cost more than the rest of a probe.
 */
class IncomingCall implements IncomingRequest {
  readonly from: NodeId;
  readonly payload: Uint8Array;
  readonly #clock: Clock;
  readonly #call: Call;
  readonly #arrivedMs: number;
  #signal: AbortSignal | undefined;
  #timer: Timer | undefined;

  constructor(clock: Clock, call: Call) {
    this.from = call.from;
    this.payload = call.payload;
    this.#clock = clock;
    this.#call = call;
    this.#arrivedMs = clock.monotonic();
  }

  get signal(): AbortSignal {
    this.#signal ??= this.#watch();
    return this.#signal;
  }

  /** Cancels the deadline timer. Call when the handler has finished. */
  end(): void {
    this.#timer?.cancel();
  }

  #watch(): AbortSignal {
    const { method, timeoutMs, signal } = this.#call;
    const deadline = new AbortController();
    const leftMs = timeoutMs - (this.#clock.monotonic() - this.#arrivedMs);
    const abort = () =>
      deadline.abort(new MeshError("DEADLINE_EXCEEDED", `The deadline for ${method} has passed`));
    if (leftMs > 0) this.#timer = this.#clock.setTimer(abort, leftMs);
    else abort();
    return AbortSignal.any([signal, deadline.signal]);
  }
}

/** This peer's request handlers, and the only place that turns their exceptions into responses. */
export class RequestHandlers {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #handlers = new Map<string, RequestHandler>();

  constructor(components: { clock: Clock; logger: Logger }) {
    this.#clock = components.clock;
    this.#logger = components.logger;
  }

  /** @throws MeshError ALREADY_EXISTS when the method has a handler */
  add(method: string, handler: RequestHandler): Unsubscribe {
    if (this.#handlers.has(method)) {
      throw new MeshError("ALREADY_EXISTS", `A handler for ${method} already exists`);
    }
    this.#handlers.set(method, handler);
    return () => {
      if (this.#handlers.get(method) === handler) this.#handlers.delete(method);
    };
  }

  methods(): readonly string[] {
    return [...this.#handlers.keys()].sort();
  }

  /** Runs the handler for a call. Never rejects: errors are returned as answers. */
  async answer(call: Call): Promise<Answer> {
    const handler = this.#handlers.get(call.method);
    if (handler === undefined) {
      return failed(new MeshError("UNIMPLEMENTED", `This peer does not answer ${call.method}`));
    }
    const request = new IncomingCall(this.#clock, call);
    try {
      const payload = await handler(request);
      if (payload.byteLength > MAX_REQUEST_BYTES) {
        const message = `The response to ${call.method} is too large to send`;
        return failed(new MeshError("RESOURCE_EXHAUSTED", message));
      }
      return { ok: true, payload };
    } catch (error) {
      if (error instanceof MeshError) return failed(error);
      this.#logger.error({ method: call.method, peer: call.from, error }, "A request handler failed");
      return failed(new MeshError("INTERNAL", `The peer failed to handle ${call.method}`));
    } finally {
      request.end();
    }
  }
}

export function failed({ code, message, details }: MeshError): Answer & { readonly ok: false } {
  return { ok: false, code, message, details };
}
