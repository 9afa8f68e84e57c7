import { type Clock, SingleTimer } from "@pi-controller/runtime";

/** Slow zone valves take a little over two minutes. */
const CLOSES_WITHIN_MS = 180_000;

/** Follows a motorised valve from its report `closing` until it is closed. Water flows until then. */
export class ValveTravel {
  phase: "idle" | "closing" | "stuck" = "idle";
  /** When its last closing ended or, during one, when that has to end. By the monotonic clock. */
  endMs = -Infinity;
  readonly #clock: Clock;
  readonly #deadline: SingleTimer;

  constructor(clock: Clock, onStuck: () => void) {
    this.#clock = clock;
    this.#deadline = new SingleTimer(clock, () => {
      this.phase = "stuck";
      onStuck();
    });
  }

  /** Call it for each report of the valve's state. */
  take({ isClosing = false }: { readonly isClosing?: boolean }): void {
    if (isClosing && this.phase === "idle") {
      this.phase = "closing";
      this.endMs = this.#clock.monotonic() + CLOSES_WITHIN_MS;
      this.#deadline.set(CLOSES_WITHIN_MS);
    } else if (!isClosing && this.phase !== "idle") {
      this.phase = "idle";
      this.endMs = this.#clock.monotonic();
      this.cancel();
    }
  }

  cancel(): void {
    this.#deadline.cancel();
  }
}
