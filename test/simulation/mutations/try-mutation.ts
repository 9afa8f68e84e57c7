import { enableCompileCache } from "node:module";
import { parseArgs } from "node:util";
import { applyMutation } from "./apply.ts";
import { mutationNamed } from "./planted/index.ts";

/** The result of one run, printed as a line of JSON. */
export interface Trial {
  readonly seed: number;
  readonly violation: { readonly invariant: string; readonly atMs: number; readonly text: string } | null;
  readonly tookMs: number;
}

// Runs worlds with a mutation of the product, or without it, and says of each what the first violation was.
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    clean: { type: "boolean", default: false },
    from: { type: "string", default: "1" },
    seeds: { type: "string", default: "1" },
  },
});
const mutation = mutationNamed(positionals[0] ?? "");
// A hunt starts a hundred of these processes. The cache checks each source, so it never serves a mutated one by mistake.
enableCompileCache();
if (!values.clean) applyMutation(mutation);

// Imported late, because modules loaded before the mutation is applied are not mutated.
const { run } = await import("../run.ts");
const { scenarioPlan, scenarios } = await import("../scenarios.ts");

const { scenario = "usual", ...scale } = mutation.hunt;
const { parts } = scenarios[scenario];
const first = Number(values.from);
for (let seed = first; seed < first + Number(values.seeds); seed++) {
  const plan = scenarioPlan(scenario, seed, scale);
  const { violations, tookMs } = await run(plan, { parts, stopEarly: true });
  const trial: Trial = { seed, violation: violations[0] ?? null, tookMs };
  process.stdout.write(`${JSON.stringify(trial)}\n`);
  if (violations.length > 0) break;
}
// Leftovers from the simulation may keep the process alive.
process.exit();
