import type { World } from "../world/world.ts";

/** A rule of the product, checked from outside. It reports breaches with `world.violation`. */
export interface Invariant {
  readonly name: string;
  /** Once before machines start. */
  begin?(world: World): void;
  /** Called every simulated second, even during faults. */
  check?(world: World): void;
  /** Called after all faults have healed. Describes the conditions that do not hold yet; all must hold within a time limit. */
  settled?(world: World): Iterable<string>;
}
