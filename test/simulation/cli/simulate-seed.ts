import type { Plan } from "../plan/fault.ts";
import { type RunResult, run } from "../run.ts";
import { scenarioPlan, scenarios } from "../scenarios.ts";
import type { SimulateOptions } from "./options.ts";
import { shrink, withOnly } from "./shrink.ts";

/** Bounded, because a person is waiting for the result. */
const MAX_SHRINKING_RUNS = 40;

/** The result of one seed. */
export interface SeedReport extends Pick<RunResult, "violations" | "digest" | "nodeSeconds" | "tookMs"> {
  readonly seed: number;
  /** How many faults there were. */
  readonly faults: number;
  /** The faults needed to reproduce the failure, if shrinking was done. */
  readonly keep: readonly number[] | undefined;
}

/** The plan for a seed, with only the requested faults. */
export function planFor(seed: number, { keep, minutes, peers, scenario }: SimulateOptions): Plan {
  const plan = scenarioPlan(scenario, seed, { peers, minutes });
  return keep === undefined ? plan : withOnly(plan, keep);
}

/** Runs one seed, and when it fails, finds out which faults that takes. */
export async function simulateSeed(seed: number, options: SimulateOptions): Promise<SeedReport> {
  const plan = planFor(seed, options);
  const trace = options.trace ? (line: string) => process.stdout.write(`${line}\n`) : undefined;
  const { parts } = scenarios[options.scenario];
  const result = await run(plan, { parts, trace });
  const { violations, digest, nodeSeconds, tookMs } = result;
  const isShrunk = violations.length > 0 && options.shrink && options.keep === undefined && !options.trace;
  const keep = isShrunk
    ? (await shrink(result, (smaller) => run(smaller, { parts, stopEarly: true }), MAX_SHRINKING_RUNS)).keep
    : undefined;
  return { seed, faults: plan.faults.length, violations, digest, nodeSeconds, tookMs, keep };
}
