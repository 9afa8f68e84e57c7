import type { PlanOptions } from "../plan/plan-of.ts";
import type { ScenarioName } from "../scenario-names.ts";

/** A bug as a programmer could make it, put into the product's code as it is loaded. */
export interface Mutation {
  /** As `documents-acknowledge-before-disk`. */
  readonly name: string;
  /** Path from the root of the repository. */
  readonly file: string;
  /** Text that occurs exactly once in that file. */
  readonly find: string;
  readonly replace: string;
  /** The rule that it breaks. */
  readonly why: string;
  /** Name of the invariant that should notice first. */
  readonly invariant: string;
  readonly hunt: HuntScale;
}

/**
 * A small world whose faults are aimed at what a bug needs; omitted options are as usual. It names no seed, because any
 * change to the product changes what a seed does.
 */
export interface HuntScale extends Partial<Omit<PlanOptions, "peers" | "durationMs">> {
  readonly peers: number;
  readonly minutes: number;
  /** Defaults to `usual`. */
  readonly scenario?: ScenarioName;
}
