import { documentParts } from "./document-parts.ts";
import { jobParts } from "./job-parts.ts";
import { lockParts } from "./lock-parts.ts";
import { mqttParts } from "./mqtt-parts.ts";
import { outputParts, outputsStartOf } from "./output-parts.ts";
import type { Plan } from "./plan/fault.ts";
import { type PlanOptions, planOf, usualPlan, usualWeights } from "./plan/plan-of.ts";
import { type Parts, usualParts } from "./run.ts";
import type { ScenarioName } from "./scenario-names.ts";
import { trustParts } from "./trust-parts.ts";
import { START_MS, type World } from "./world/world.ts";

/** A selection of workloads and invariants, with the faults that suit them. */
export interface Scenario {
  readonly parts: (plan: Plan, world: World) => Parts;
  /** Overrides of the usual plan. */
  readonly plan?: Partial<Omit<PlanOptions, "peers" | "durationMs">>;
  /** Draws the time at which a run begins, in ms since 1970. */
  readonly startOf?: (seed: number) => number;
}

/**
 * For locks and jobs. No disk lies or is damaged, and `OldCards` restores old copies only where both can cope. Faults
 * begin at once, to disturb the choice of the first voters too, and many are shorter than a lease.
 */
const COORDINATION_PLAN: Scenario["plan"] = {
  strangers: 0,
  beginning: "grown",
  quietMs: 2_000,
  maxFaultMs: 30_000,
  faultsPerPeerMinute: 0.6,
  weights: {
    kill: 5,
    stop: 2,
    "power-off": 5,
    pause: 5,
    partition: 4,
    "cut-links": 3,
    "bad-link": 3,
    "disk-full": 0.5,
    "disk-broken": 0.5,
    "disk-stall": 1,
    "disk-slow": 1,
    "old-disk": 5,
    "clock-jump": 1,
    drift: 1,
    "no-clock": 1,
  },
};

/** Many disks lose writes, and partitions often make such a node meet an outdated one first. */
const DOCUMENTS_PLAN: Scenario["plan"] = {
  faultsPerPeerMinute: 0.8,
  weights: { ...usualWeights, "old-disk": 10, "lying-disk": 3, "bit-flip": 1.5, partition: 6 },
};

/** For devices and rules. Disks and processes are never slow, because the model knows the exact moment of every change. */
const OUTPUTS_PLAN: Scenario["plan"] = {
  strangers: 0,
  beginning: "grown",
  quietMs: 10_000,
  maxFaultMs: 45_000,
  faultsPerPeerMinute: 1,
  weights: {
    restart: 3,
    hang: 2,
    kill: 3,
    stop: 2,
    "power-off": 3,
    partition: 3,
    "cut-links": 1,
    "clock-jump": 2,
    "stale-clock": 2,
    "no-clock": 1,
    "old-disk": 3,
  },
};

/** Processes end while cards are full, but the power stays on: a power cut may lose what is only in memory. */
const FULL_CARDS_PLAN: Scenario["plan"] = {
  ...OUTPUTS_PLAN,
  faultsPerPeerMinute: 2,
  weights: { "disk-full": 6, kill: 3, stop: 2, partition: 1 },
};

/** `mqtt/outages.ts` chooses whom each fault hits. A bad link loses and repeats messages. */
const MQTT_PLAN: Scenario["plan"] = {
  strangers: 0,
  beginning: "grown",
  quietMs: 5_000,
  faultsPerPeerMinute: 2.5,
  weights: { restart: 2, stop: 2, kill: 2, "power-off": 4, "bad-link": 4 },
};

export const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  usual: { parts: usualParts },
  documents: { parts: documentParts, plan: DOCUMENTS_PLAN },
  trust: { parts: trustParts },
  locks: { parts: lockParts, plan: COORDINATION_PLAN },
  // Half past a minute, so that a schedule comes due in the midst of even a short run.
  jobs: { parts: jobParts, plan: { ...COORDINATION_PLAN, startMs: START_MS + 30_000 } },
  outputs: { parts: outputParts, plan: OUTPUTS_PLAN, startOf: outputsStartOf },
  "full-cards": { parts: outputParts, plan: FULL_CARDS_PLAN, startOf: outputsStartOf },
  mqtt: { parts: mqttParts, plan: MQTT_PLAN },
};

/** The size of a run, and any overrides of its scenario's plan. */
export interface Scale extends Partial<Omit<PlanOptions, "peers" | "durationMs">> {
  readonly peers: number;
  readonly minutes: number;
}

/** Draws a scenario's faults from a seed. */
export function scenarioPlan(name: ScenarioName, seed: number, { minutes, ...scale }: Scale): Plan {
  const { plan, startOf } = scenarios[name];
  return planOf(seed, {
    ...usualPlan,
    startMs: startOf?.(seed),
    ...plan,
    ...scale,
    durationMs: minutes * 60_000,
  });
}
