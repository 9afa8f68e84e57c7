import { describe, expect, it } from "vitest";
import type { Plan } from "./plan/fault.ts";
import { planOf, usualPlan } from "./plan/plan-of.ts";
import { regressions } from "./regressions.ts";
import { type RunResult, run } from "./run.ts";
import { scenarioPlan, scenarios } from "./scenarios.ts";

/** Few, to keep these quick. `npm run simulate` runs as many as time allows. */
const SEEDS = [1, 2, 3];
/** Together they must reach every usual situation. */
const OUTPUT_SEEDS = [...SEEDS, 7];
const PEERS = 10;
const DURATION_MS = 90_000;
/** From `outputs/coverage.ts`. The others are too rare for a few seeds. */
const USUAL_SITUATIONS = [
  "holding",
  "offDelay",
  "duration",
  "window",
  "formula",
  "waiting",
  "stoppedSequences",
  "heating",
  "thermostatOverride",
  "shutterRuns",
  "pulses",
  "alarms",
  "allClears",
  "blockHolds",
  "blockUnknown",
  "blockStarting",
  "blockRemote",
  "blockedButWanted",
  "blockedCommands",
  "blockedThermostat",
  "blockedCover",
  "onWhileLifted",
  "trippedByLimit",
  "trippedByBlock",
  "trippedButWanted",
  "trippedStarts",
  "resets",
];

function planFor(seed: number): Plan {
  return planOf(seed, { ...usualPlan, peers: PEERS, durationMs: DURATION_MS });
}

function found({ plan, violations }: RunResult) {
  return { seed: plan.seed, violations: violations.slice(0, 10) };
}

describe("a mesh whose machines, disks, clocks and links fail", () => {
  it.each(SEEDS)("upholds all invariants (seed %i)", async (seed) => {
    expect(found(await run(planFor(seed)))).toEqual({ seed, violations: [] });
  });

  it.each(regressions.map((regression) => [regression.what, regression] as const))(
    "does not regress: %s",
    async (_what, { seed, minutes, parts, ...scale }) => {
      const plan = planOf(seed, { ...usualPlan, ...scale, durationMs: minutes * 60_000 });
      expect(found(await run(plan, { parts }))).toEqual({ seed, violations: [] });
    },
  );
});

describe("locks and jobs in a mesh whose voters and workers fail", () => {
  it("have one holder and one run at a time, and no job is lost", async () => {
    const lines: string[] = [];
    const plan = scenarioPlan("jobs", 1, { peers: 6, minutes: 1, faultsPerPeerMinute: 2 });
    const result = await run(plan, { parts: scenarios.jobs.parts, trace: (line) => lines.push(line) });
    expect(found(result)).toEqual({ seed: 1, violations: [] });
    // The invariants would also hold if nothing had happened.
    expect(lines.filter((line) => line.includes("is granted")).length).toBeGreaterThan(1);
    expect(lines.filter((line) => line.includes("starts run")).length).toBeGreaterThan(5);
  });
});

describe("documents in a mesh whose nodes start from old copies of their disks", () => {
  it("keep every write that has reached a healthy disk", async () => {
    const weights = { "old-disk": 2, partition: 1 };
    const plan = scenarioPlan("documents", 1, { peers: 4, minutes: 1, faultsPerPeerMinute: 2, weights });
    expect(found(await run(plan, { parts: scenarios.documents.parts }))).toEqual({ seed: 1, violations: [] });
  });
});

describe("outputs in a mesh whose nodes, cards, clocks and sensors fail", () => {
  const seen = new Set<string>();

  it.each(OUTPUT_SEEDS)("always behave as the manual says (seed %i)", async (seed) => {
    const lines: string[] = [];
    const plan = scenarioPlan("outputs", seed, { peers: 3, minutes: 2 });
    const result = await run(plan, { parts: scenarios.outputs.parts, trace: (line) => lines.push(line) });
    expect(found(result)).toEqual({ seed, violations: [] });
    // A model that allows anything would pass too, and so would outputs that nothing switches on.
    const text = lines.findLast((line) => line.includes("outputs checked"))?.match(/\{.*/)?.[0];
    const counts = JSON.parse(text ?? "{}") as Record<string, number>;
    const { checks = 0, on = 0, undecided = 0 } = counts;
    expect(on).toBeGreaterThan(checks / 20);
    expect(undecided).toBeLessThan(checks / 20);
    for (const situation of Object.keys(counts)) seen.add(situation);
    // One run is too short for every situation, but all of them together are not.
    if (seed === OUTPUT_SEEDS.at(-1)) expect(USUAL_SITUATIONS.filter((each) => !seen.has(each))).toEqual([]);
  });

  it.each([
    ["a skipped time rule that is edited after the clock has gone back", 515],
    ["a failing sensor whose interval is edited", 270_121],
    ["a rule that starts within its hysteresis from an old card", 270_140],
    ["a sequence that goes on after a power cut although another rule ends its share of an output", 280_014],
    ["a shutter whose waiting order agrees with the block that begins", 280_018],
    ["a block whose hysteresis outlasts a hang", 732_002],
    ["a shutter whose block ends during its dead time, while another block is starting", 732_003],
    ["a check for a missing rise that goes on after a restart, while a rule keeps the target", 810_010],
    ["an output of a sequence that a person times and then leaves on, before a power cut", 810_009],
    ["a block with a window on a node that loses the time", 820_004],
    ["a sequence that overrides a thermostat before a power cut", 820_027],
    ["an alarm that ends and begins again within one message from another node", 731_012],
  ])("follow %s", async (_what, seed) => {
    const plan = scenarioPlan("outputs", seed, { peers: 3, minutes: 2 });
    expect(found(await run(plan, { parts: scenarios.outputs.parts }))).toEqual({ seed, violations: [] });
  });
});

describe("outputs in a mesh whose cards fill up", () => {
  it("lose nothing that has taken effect, even across restarts", async () => {
    const plan = scenarioPlan("full-cards", 1, { peers: 2, minutes: 2, maxFaultMs: 20_000 });
    const result = await run(plan, { parts: scenarios["full-cards"].parts });
    expect(found(result)).toEqual({ seed: 1, violations: [] });
  });
});

describe("a simulation", () => {
  it("produces the same trace for the same seed, and a different one for another seed", async () => {
    const traceOf = async (seed: number) => {
      const lines: string[] = [];
      const { digest } = await run(planFor(seed), { trace: (line) => lines.push(line) });
      return { lines, digest };
    };
    const [one, again, other] = [await traceOf(4), await traceOf(4), await traceOf(5)];
    expect(one.lines.length).toBeGreaterThan(100);
    expect(again).toEqual(one);
    expect(other.digest).not.toBe(one.digest);
  });
});
