import { describe, expect, it } from "vitest";
import { type RunResult, run } from "../run.ts";
import { scenarioPlan, scenarios } from "../scenarios.ts";
import { situations } from "./coverage.ts";

const SEEDS = [1, 2, 3, 4, 5];
/** Any change to the product changes what a seed does, so the search for rare situations may go on this far. */
const LAST_SEED = 40;

interface Outcome extends RunResult {
  readonly seen: readonly string[];
}

async function simulate(seed: number): Promise<Outcome> {
  let counts = "{}";
  const result = await run(scenarioPlan("mqtt", seed, { peers: 1, minutes: 4 }), {
    parts: scenarios.mqtt.parts,
    trace: (line) => (counts = line.split("situations: ")[1] ?? counts),
  });
  return { ...result, seen: Object.keys(JSON.parse(counts) as object) };
}

describe("a home whose MQTT devices, bridge, broker and peer restart", () => {
  const outcomes = new Map<number, Outcome>();

  it.each(SEEDS)("upholds all invariants (seed %i)", async (seed) => {
    const outcome = await simulate(seed);
    outcomes.set(seed, outcome);
    expect(outcome.violations).toEqual([]);
  });

  it("gets into every situation that the invariants are about", async () => {
    const missing = new Set<string>(situations);
    for (let seed = 1; seed <= LAST_SEED && missing.size > 0; seed++) {
      const { seen } = outcomes.get(seed) ?? (await simulate(seed));
      for (const situation of seen) missing.delete(situation);
    }
    expect([...missing]).toEqual([]);
  });

  it("has the same trace for the same seed", async () => {
    const first = outcomes.get(1) ?? (await simulate(1));
    expect((await simulate(1)).digest).toBe(first.digest);
  });
});
