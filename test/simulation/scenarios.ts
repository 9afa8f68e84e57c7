import { documentParts } from "./document-parts.ts";
import type { Plan } from "./plan/fault.ts";
import { type PlanOptions, planOf, usualPlan } from "./plan/plan-of.ts";
import { type Parts, usualParts } from "./run.ts";
import type { ScenarioName } from "./scenario-names.ts";
import { trustParts } from "./trust-parts.ts";

/** A selection of workloads and invariants, with the faults that suit them. */
export interface Scenario {
  readonly parts: (plan: Plan) => Parts;
  /** Overrides of the usual plan. */
  readonly plan?: Partial<Omit<PlanOptions, "peers" | "durationMs">>;
}

export const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  usual: { parts: usualParts },
  documents: { parts: documentParts },
  trust: { parts: trustParts },
};

/** The size of a run, and any overrides of its scenario's plan. */
export interface Scale extends Partial<Omit<PlanOptions, "peers" | "durationMs">> {
  readonly peers: number;
  readonly minutes: number;
}

/** Draws a scenario's faults from a seed. */
export function scenarioPlan(name: ScenarioName, seed: number, { minutes, ...scale }: Scale): Plan {
  return planOf(seed, { ...usualPlan, ...scenarios[name].plan, ...scale, durationMs: minutes * 60_000 });
}
