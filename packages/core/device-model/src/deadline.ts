import * as z from "zod";

// Not the runtime package's type, which would bring Node's types into the SDK.
interface Clock {
  monotonic(): number;
}

/** When something is due, on this process's monotonic clock. Read from a snapshot, it arrives on the reader's clock. */
export class Deadline {
  readonly atMs: number;

  constructor(atMs: number) {
    this.atMs = atMs;
  }

  static in(clock: Clock, delayMs: number): Deadline {
    return new Deadline(clock.monotonic() + delayMs);
  }

  /** The delay for a timer, in whole milliseconds. It is 0 once the deadline has passed. */
  leftMs(clock: Clock): number {
    return Math.max(0, Math.round(this.atMs - clock.monotonic()));
  }

  toJSON(): number {
    return this.atMs;
  }
}

/** The schemas for the times in a snapshot. They convert from the writer's monotonic clock to this process's. */
export interface Times {
  readonly deadline: z.ZodType<Deadline>;
  /** When something happened, in ms. */
  readonly instant: z.ZodType<number>;
}

/** @param shiftMs this process's monotonic clock minus the writer's */
export function timesShiftedBy(shiftMs: number): Times {
  const instant = z.number().transform((timeMs) => timeMs + shiftMs);
  return { instant, deadline: instant.transform((atMs) => new Deadline(atMs)) };
}
