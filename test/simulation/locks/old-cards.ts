import { applyFault } from "../plan/apply-fault.ts";
import type { Fault } from "../plan/fault.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";

/** A copy of what one feature keeps on a machine's card. */
export interface CardCopy {
  /** Whether the feature would survive going back to it now. */
  isTolerable(): boolean;
  /** Whether running nodes know of everything that has happened since. */
  isWitnessed(): boolean;
  /** Called while the machine is off. */
  restore(isNewCard: boolean): void;
}

/** How long the mesh needs to settle after a fault, and a node to catch up after a start. */
const CALM_MS = 8_000;
/** Only the first process on a new card knows that it is one, so it is left to do its checks. */
const SPARED_MS = 25_000;

/**
 * Applies faults, and keeps old copies of a disk within what locks and jobs promise. A copy goes onto a new card, which the node
 * notices whatever else has failed. It goes back onto the same card only while the mesh is calm and has witnesses.
 */
export class OldCards {
  /** Each copies one feature's data. */
  readonly copiers: ((machine: SimulatedMachine) => CardCopy)[] = [];
  readonly #active = new Set<Fault>();
  readonly #sparedUntilMs = new Map<number, number>();
  #calmFromMs = CALM_MS;
  #calmUntilMs = 0;

  /** As `applyFault`. */
  apply(world: World, fault: Fault): () => void {
    const nowMs = world.clock.monotonic();
    if (fault.kind === "old-disk") return this.#copy(world, fault.machine);
    if (nowMs < this.#calmUntilMs || ("machine" in fault && this.#isSpared(fault.machine, nowMs))) {
      world.trace.add(nowMs, `skips ${fault.kind}, because a card has just been restored`);
      return () => {};
    }
    const end = applyFault(world, fault);
    this.#active.add(fault);
    return () => {
      this.#active.delete(fault);
      this.#calmFromMs = world.clock.monotonic() + CALM_MS;
      end();
    };
  }

  #isSpared(index: number, nowMs: number): boolean {
    return nowMs < (this.#sparedUntilMs.get(index) ?? 0);
  }

  #copy(world: World, index: number): () => void {
    const machine = world.machines[index];
    if (machine === undefined) throw new RangeError(`The world has no machine ${index}`);
    const copiedMs = world.clock.monotonic();
    // The node may not have noted its card's serial number yet.
    if (copiedMs < CALM_MS) return () => {};
    const image = machine.image();
    const copies = this.copiers.map((copy) => copy(machine));
    return () => {
      const nowMs = world.clock.monotonic();
      const isAfflicted = [...this.#active].some((fault) => "machine" in fault && fault.machine === index);
      if (isAfflicted || this.#isSpared(index, nowMs) || !copies.every((copy) => copy.isTolerable())) return;
      const isCalm = this.#active.size === 0 && copiedMs >= this.#calmFromMs;
      const isNewCard = !isCalm || !copies.every((copy) => copy.isWitnessed());
      world.trace.add(
        nowMs,
        `${machine.name} starts from a copy on ${isNewCard ? "a new" : "the same"} card`,
      );
      world.forgetful.add(machine);
      if (machine.state !== "off") machine.powerOff();
      machine.restore(image);
      for (const copy of copies) copy.restore(isNewCard);
      if (isNewCard) machine.cardSerial = `card of ${nowMs}`;
      else this.#calmUntilMs = nowMs + CALM_MS;
      this.#calmFromMs = nowMs + CALM_MS;
      this.#sparedUntilMs.set(index, nowMs + SPARED_MS);
      machine.start();
    };
  }
}
