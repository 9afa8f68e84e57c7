import type { Clock, Timer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/**
 * Limits on outstanding calls that drive pins. Drivers queue 256 signals and 1,024 level changes, so there is always
 * room for safe-state calls, however fast clients write.
 */
const MAX_DRIVING = { signals: 128, levels: 768 } as const;
/** Longer than any driver call takes on responsive hardware. */
const TIMEOUT_MS = 5_000;

interface Call {
  readonly untilMs: number;
  readonly giveUp: (error: MeshError) => void;
}

/**
 * Times out calls to hung hardware. All calls have the same timeout, so they expire in order and share one timer: a
 * write costs only an entry in a set.
 */
export class HardwareCalls {
  readonly #clock: Clock;
  readonly #calls = new Set<Call>();
  #timer: Timer | undefined;
  /** Includes calls that have timed out, since the driver still has to run them. */
  #unanswered = 0;

  constructor(components: { readonly clock: Clock }) {
    this.#clock = components.clock;
  }

  /** Returns an error while too many calls are outstanding. */
  refusal(what: keyof typeof MAX_DRIVING): MeshError | undefined {
    if (this.#unanswered < MAX_DRIVING[what]) return undefined;
    return new MeshError("RESOURCE_EXHAUSTED", "The hardware is overloaded: try again in a moment", {
      retryAfterMs: 1_000,
    });
  }

  /**
   * Waits for a driver call.
   *
   * @throws the driver's MeshError; UNAVAILABLE for any other error or a timeout
   */
  answered<T>(call: Promise<T>): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const entry: Call = { untilMs: this.#clock.monotonic() + TIMEOUT_MS, giveUp: reject };
      this.#calls.add(entry);
      this.#unanswered++;
      this.#timer ??= this.#clock.setTimer(() => this.#onTimer(), TIMEOUT_MS);
      call.then(
        (result) => {
          this.#unanswered--;
          this.#calls.delete(entry);
          resolve(result);
        },
        (error: unknown) => {
          this.#unanswered--;
          this.#calls.delete(entry);
          reject(asHardwareError(error));
        },
      );
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #onTimer(): void {
    this.#timer = undefined;
    const nowMs = this.#clock.monotonic();
    for (const call of this.#calls) {
      if (call.untilMs > nowMs) {
        this.#timer = this.#clock.setTimer(() => this.#onTimer(), call.untilMs - nowMs);
        return;
      }
      this.#calls.delete(call);
      call.giveUp(new MeshError("UNAVAILABLE", `The hardware did not respond within ${TIMEOUT_MS} ms`));
    }
  }
}

/** Converts a driver error to the one that the caller sees. */
export function asHardwareError(error: unknown): MeshError {
  if (error instanceof MeshError) return error;
  return new MeshError("UNAVAILABLE", "The hardware has a fault", { cause: error });
}

const REQUESTS_FAULTS = ["OUT_OF_RANGE", "INVALID_ARGUMENT", "UNIMPLEMENTED", "RESOURCE_EXHAUSTED"];

/** Whether the error is due to an invalid request or overload, rather than a hardware fault. */
export function isRequestsFault({ code }: MeshError): boolean {
  return REQUESTS_FAULTS.includes(code);
}
