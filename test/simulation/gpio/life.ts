import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";

/** Upper bound on the drift of any simulated clock, relative to the world's. */
export const FASTEST_CLOCK = 1.002;

/** A machine's lifetime between two power cuts. */
export class Life {
  readonly #bootId: string;
  readonly #disk: SimulatedMachine["disk"];
  readonly #wasAtRisk: boolean;

  constructor({ clock, disk }: SimulatedMachine) {
    this.#bootId = clock.bootId;
    this.#disk = disk;
    this.#wasAtRisk = disk.lastWritesAtRisk > 0;
  }

  isRebooted({ clock }: SimulatedMachine): boolean {
    return clock.bootId !== this.#bootId;
  }

  isStillOn(machine: SimulatedMachine): boolean {
    return !this.isRebooted(machine);
  }

  /** Whether its disk has acknowledged writes without storing them in this lifetime, or does now. */
  get wasAtRisk(): boolean {
    return this.#wasAtRisk || this.#disk.lastWritesAtRisk > 0;
  }
}

/** Clocks without an injected fault differ by less than this. */
export const RIGHT_WITHIN_MS = 500;

/** Whether a process has the correct time. One whose clock was once ahead may not. */
export function isRight(world: World, { peer }: SimulatedMachine): boolean {
  const nowMs = peer?.core.trust.now() ?? Number.NaN;
  return Math.abs(nowMs - world.clock.now()) < RIGHT_WITHIN_MS;
}
