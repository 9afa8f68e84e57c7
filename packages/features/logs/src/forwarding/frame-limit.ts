import type { Clock } from "@pi-controller/runtime";

/** RFC 5425 requires servers to accept the first, and RFC 3164 the second. */
const FALLBACK_BYTES = [2_048, 1_024];
/** One broken connection may be a coincidence. */
const FAILURES_BEFORE_FALLBACK = 2;
/** A proxy in front of a server that is down also closes connections, so a lower limit must not last for good. */
const FALLBACK_MS = 3_600_000;

/** The size to which lines are cut. It falls if the server keeps closing the connection at long ones, which would block all others. */
export class FrameLimit {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #configuredBytes: number;
  #fallback: { readonly bytes: number; readonly untilMs: number } | undefined;
  #failures = 0;

  constructor(clock: Pick<Clock, "monotonic">, configuredBytes: number) {
    this.#clock = clock;
    this.#configuredBytes = configuredBytes;
  }

  get bytes(): number {
    const fallback = this.#fallback;
    return fallback !== undefined && this.#clock.monotonic() < fallback.untilMs
      ? fallback.bytes
      : this.#configuredBytes;
  }

  /** Tells users why lines are shorter than they have configured. */
  get problem(): string | null {
    const { bytes } = this;
    return bytes === this.#configuredBytes
      ? null
      : `The server closed the connection at long lines, so they are cut to ${bytes} bytes for now`;
  }

  confirmed(): void {
    this.#failures = 0;
  }

  /** @param longestBytes the longest unconfirmed frame that was written to the connection that the server closed */
  closed(longestBytes: number): void {
    const bytes = FALLBACK_BYTES.find((each) => each < longestBytes);
    if (bytes === undefined || ++this.#failures < FAILURES_BEFORE_FALLBACK) return;
    this.#fallback = { bytes, untilMs: this.#clock.monotonic() + FALLBACK_MS };
  }
}
