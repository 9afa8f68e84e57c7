// SWEEP sets how many faults each test tries, and SEED which ones. An operation has a few thousand.
import { seededRandom, shuffle } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import { scenarios } from "../testing/fault-scenarios.ts";
import { faultsOf, survive } from "../testing/fault-sweep.ts";

const seed = Number(process.env.SEED ?? 1);
const count = Number(process.env.SWEEP ?? 25);

it.each(Object.entries(scenarios))(
  `%s that is killed at any step loses nothing, never has two copies serving, and ends with one (seed ${seed})`,
  { timeout: 60_000 + count * 10_000 },
  async (_name, scenario) => {
    const failures: string[] = [];
    for (const fault of shuffle(seededRandom(seed), await faultsOf(scenario, seed)).slice(0, count)) {
      const failure = await survive(scenario, fault);
      if (failure !== undefined) failures.push(failure);
    }
    expect(failures.length, failures.join("\n\n")).toBe(0);
  },
);
