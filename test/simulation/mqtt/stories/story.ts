/** A device, what people do with it, and what must hold for it. */
export interface Story {
  /** Adds the device and uses it. Resolves when the faults have ended. */
  play?(): Promise<unknown>;
  /** Called every simulated second. */
  check(): void;
}

/** Counts for how many checks in a row a condition has held. */
export class Streak {
  seconds = 0;

  /** Call it once in each check. @returns `seconds` */
  count(holds: boolean): number {
    this.seconds = holds ? this.seconds + 1 : 0;
    return this.seconds;
  }

  reset(): void {
    this.seconds = 0;
  }
}
