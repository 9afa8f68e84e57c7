import type { Clock } from "@pi-controller/runtime";

/** An edge that is further than this from the current tick means that the node has rebooted, or the clocks have drifted. */
const MAX_OFFSET_US = 1_000_000;

/**
 * pigpio's tick, in microseconds; only the low 32 bits go on the wire. Edges keep the exact intervals that the node's kernel
 * measured. The tick never runs backwards and is never behind an edge, since programs would read either as 72 minutes.
 */
export class Ticks {
  readonly #clock: Pick<Clock, "monotonic">;
  /** The tick minus this machine's clock. */
  #skewUs = 0;
  /** The tick minus the node's clock. */
  #shiftUs = Number.POSITIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  now(): number {
    return Math.floor(this.#clock.monotonic() * 1_000) + this.#skewUs;
  }

  /** Aligns the clocks. Call it with the last edge of each batch, before `ofEdge`. */
  align(kernelTimestampNs: string): void {
    const aheadUs = this.ofEdge(kernelTimestampNs) - this.now();
    if (Math.abs(aheadUs) > MAX_OFFSET_US) this.#shiftUs = this.now() - microseconds(kernelTimestampNs);
    else if (aheadUs > 0) this.#skewUs += aheadUs;
  }

  ofEdge(kernelTimestampNs: string): number {
    return microseconds(kernelTimestampNs) + this.#shiftUs;
  }
}

function microseconds(nanoseconds: string): number {
  return Number(BigInt(nanoseconds) / 1_000n);
}
