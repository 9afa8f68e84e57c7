import { MeshError, networkErrorCause } from "@pi-controller/schema";
import type { ClientClock } from "./time.ts";

/** Aborts a request when its time is up or its caller cancels it, and tells those causes apart afterwards. */
export class RequestTimeout {
  readonly signal: AbortSignal;
  readonly #clock: ClientClock;
  readonly #timeoutMs: number;
  readonly #cancellation: AbortSignal | undefined;
  readonly #deadline = new AbortController();
  #timer: { cancel(): void } | undefined;

  constructor(clock: ClientClock, timeoutMs: number, cancellation: AbortSignal | undefined) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#cancellation = cancellation;
    const { signal } = this.#deadline;
    this.signal = cancellation === undefined ? signal : AbortSignal.any([signal, cancellation]);
  }

  /** Starts the timer, or restarts it. */
  start(timeoutMs: number = this.#timeoutMs): void {
    this.stop();
    this.#timer = this.#clock.setTimer(() => this.#deadline.abort(), timeoutMs);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** @param problem the message for a request that failed without being aborted */
  errorOf(cause: unknown, problem: string): MeshError {
    if (this.#cancellation?.aborted)
      return new MeshError("CANCELLED", "The request was cancelled", { cause });
    if (this.#deadline.signal.aborted) {
      return new MeshError(
        "DEADLINE_EXCEEDED",
        `No response from the peer within ${Math.ceil(this.#timeoutMs)} ms`,
        {
          cause,
        },
      );
    }
    const reason = networkErrorCause(cause);
    return new MeshError("UNAVAILABLE", reason === undefined ? problem : `${problem}: ${reason}`, { cause });
  }
}
