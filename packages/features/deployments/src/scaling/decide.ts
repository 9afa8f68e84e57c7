// Decides a function's replica count. Its only state is the earlier decisions, so every leader reaches the same result.
import type { ScalingStep } from "../runtime/status.ts";
import { type Breach, breachesOf, CPU_TOLERANCE, type Goals, percent, rounded } from "./breaches.ts";
import { durationOf, type Load, loadOf, RATE_RANGE_MS, type Sample, windowOf } from "./load.ts";

const DEFAULT_UP_SECONDS = 30;
const DEFAULT_DOWN_SECONDS = 300;
/** One step at most doubles the replicas, because latency grows much faster than load. */
const MAX_GROWTH = 2;
/** A step has helped if the breach shrank, or the successful calls grew, by this factor. */
const IMPROVEMENT = 1.1;
const MAX_FUTILE_STEPS = 2;
/**
 * After steps that did not help, their cause is ignored for this long, unless the breach or the load grows by
 * `NEW_SITUATION`.
 */
const PAUSE_MS = 3_600_000;
const NEW_SITUATION = 1.5;
/** Scale down only while the load per replica stays within this fraction of the rate at the last breach. */
const HEADROOM = 0.8;
/** A replica with fewer calls in progress than this is mostly idle, whatever its rate. */
const IDLE_CONCURRENCY = 0.5;
/** Scaling down is based on the busiest run of this many samples. */
const PEAK_SAMPLES = 3;

export interface Situation {
  readonly goals: Goals;
  /** `min` comes from the plan, and meets the availability target. */
  readonly limits: { readonly min: number; readonly max: number };
  readonly revision: number;
  /** Newest first. */
  readonly history: readonly ScalingStep[];
  /** The samples taken since the latest decision and the latest revision, oldest first. */
  readonly samples: readonly Sample[];
  /** Unix time. */
  readonly nowMs: number;
}

export function windowsOf(goals: Goals): { readonly upMs: number; readonly downMs: number } {
  const { scaleDownSeconds = DEFAULT_DOWN_SECONDS, scaleUpSeconds = DEFAULT_UP_SECONDS } = goals;
  return { upMs: scaleUpSeconds * 1_000, downMs: scaleDownSeconds * 1_000 };
}

/** The replicas that the latest decision asks for, within the current limits. */
export function decidedReplicas({ history, limits }: Pick<Situation, "history" | "limits">): number {
  return Math.min(limits.max, Math.max(limits.min, history[0]?.to ?? 0));
}

/** @returns undefined if nothing should change, and there is nothing new to report */
export function decide(situation: Situation): ScalingStep | undefined {
  return scaleUp(situation) ?? scaleDown(situation);
}

function scaleUp(situation: Situation): ScalingStep | undefined {
  const { goals, history, limits } = situation;
  const { earlier = [], later = [], window } = upWindow(situation) ?? {};
  if (window === undefined || !window.every((sample) => isSettled(sample, situation))) return undefined;
  const load = loadOf(window);
  // A breach has to show in both halves, so that one spike changes nothing.
  const halves = [earlier, later].map((half) => breachesOf(loadOf(half), goals));
  const breach = activeBreaches(load, situation).find(({ cause }) =>
    halves.every((half) => half.some((other) => other.cause === cause)),
  );
  if (breach === undefined) return undefined;

  const current = decidedReplicas(situation);
  const futileSteps = countFutileSteps(breach, load, situation);
  const step = {
    ...stepFrom(situation, load),
    cause: breach.cause,
    severity: rounded(breach.severity),
    replicaRps: rounded(load.rps / load.replicas),
    futileSteps,
  };
  const evidence = `${measurements(window, load)}: ${breach.text}.`;
  if (futileSteps >= MAX_FUTILE_STEPS) {
    const reason = `${evidence} The last ${futileSteps} increases did not help, so no more replicas are added.`;
    return { ...step, action: "pause", to: current, reason };
  }
  const to = Math.min(breach.replicas, MAX_GROWTH * load.replicas, limits.max);
  if (to > Math.max(current, load.replicas)) return { ...step, action: "up", to, reason: evidence };
  const isReported = history[0]?.action === "limit" && history[0].revision === situation.revision;
  if (load.replicas < limits.max || isReported) return undefined;
  return {
    ...step,
    action: "limit",
    to: current,
    reason: `${evidence} The maximum of ${limits.max} has been reached.`,
  };
}

/** A spike stays in Prometheus' rates for their whole range, so its halves have to be that far apart. */
function upWindow({ goals, samples }: Situation) {
  const { upMs } = windowsOf(goals);
  const recent = windowOf(samples, upMs);
  if (recent === undefined) return undefined;
  const hasRates = recent.some(({ source }) => source === "Prometheus");
  const window = hasRates ? windowOf(samples, durationOf(recent) + RATE_RANGE_MS) : recent;
  const middle = Math.floor(recent.length / 2);
  return window && { window, earlier: window.slice(0, middle), later: recent.slice(middle) };
}

/**
 * How far back `decide` looks. Each decision resets the samples, so those taken at the minimum are never used to scale
 * down.
 */
export function lookbackMs(situation: Pick<Situation, "goals" | "history" | "limits">): number {
  const { downMs, upMs } = windowsOf(situation.goals);
  // A second range leaves room for rounding the window up to whole samples.
  const forUpMs = upMs + 2 * RATE_RANGE_MS;
  return decidedReplicas(situation) === situation.limits.min ? forUpMs : Math.max(forUpMs, downMs);
}

/** While replicas are starting, or cannot be placed, the measurements say nothing about whether they suffice. */
function isSettled({ readyReplicas, replicas }: Sample, situation: Situation): boolean {
  const expected = situation.goals.recommendOnly ? 0 : decidedReplicas(situation);
  return readyReplicas >= Math.max(1, replicas, expected);
}

function countFutileSteps(breach: Breach, load: Load, { history: [last], revision }: Situation): number {
  if (last?.action !== "up" || last.cause !== breach.cause || last.revision !== revision) return 0;
  // A recommendation that nobody followed proves nothing.
  if (load.replicas < last.to) return 0;
  const hasHelped = breach.severity * IMPROVEMENT <= last.severity || load.rps > last.rps * IMPROVEMENT;
  return hasHelped ? 0 : last.futileSteps + 1;
}

/** The breaches of a load, except those that more replicas have recently failed to fix. */
function activeBreaches(load: Load, { goals, history, nowMs, revision }: Situation): readonly Breach[] {
  const pauses = history.filter(
    (step) =>
      step.action === "pause" && step.revision === revision && nowMs - Date.parse(step.decidedAt) < PAUSE_MS,
  );
  const isPaused = ({ cause, severity }: Breach): boolean =>
    pauses.some(
      (pause) =>
        pause.cause === cause &&
        severity <= pause.severity * NEW_SITUATION &&
        load.rps <= pause.rps * NEW_SITUATION,
    );
  return breachesOf(load, goals).filter((breach) => !isPaused(breach));
}

function scaleDown(situation: Situation): ScalingStep | undefined {
  const { goals, history, limits } = situation;
  if (decidedReplicas(situation) === limits.min) return undefined;
  const window = windowOf(situation.samples, windowsOf(goals).downMs);
  if (window === undefined || !window.every(({ isComplete }) => isComplete)) return undefined;
  const runs = Math.max(1, window.length - PEAK_SAMPLES + 1);
  const loads = Array.from({ length: runs }, (_, start) => loadOf(window.slice(start, start + PEAK_SAMPLES)));
  if (loads.some((load) => activeBreaches(load, situation).length > 0)) return undefined;
  const to = Math.max(limits.min, ...loads.map((load) => replicasNeeded(load, situation)));
  if (to >= decidedReplicas(situation)) return undefined;
  const load = loadOf(window);
  const figures = [
    `at most ${rounded(Math.max(...loads.map(({ rps }) => rps)))} calls a second`,
    ...(load.p99Ms === undefined ? [] : [`p99 latency ${rounded(load.p99Ms)} ms`]),
    ...(load.cpu === undefined ? [] : [`CPU usage ${percent(load.cpu)}`]),
  ];
  return {
    ...stepFrom(situation, load),
    action: "down",
    to,
    reason: `${measurements(window, load)}: the load (${figures.join(", ")}) needs only ${replicasText(to)}.`,
    severity: 0,
    replicaRps: history[0]?.replicaRps ?? 0,
    futileSteps: 0,
  };
}

/** Latency gives no warning before there are too few replicas, so this uses the rate at which there last were too few. */
function replicasNeeded(load: Load, situation: Situation): number {
  const { goals, history } = situation;
  // Any remaining breach is paused: the added replicas did not help, so they are not kept for it.
  const paused = breachesOf(load, goals).map(({ cause }) => cause);
  const replicaRps = history[0]?.replicaRps ?? 0;
  const forRate = replicaRps > 0 ? load.rps / (replicaRps * HEADROOM) : 0;
  const forCalls = paused.length > 0 ? 0 : Math.min(forRate, load.concurrency / IDLE_CONCURRENCY);
  const { cpuUtilizationTarget: target } = goals;
  const cpu = paused.includes("cpu") ? 0 : (load.cpu ?? 0);
  const forCpu = target ? (load.replicas * cpu) / (target * (1 - CPU_TOLERANCE)) : 0;
  return Math.ceil(Math.max(forCalls, forCpu));
}

function stepFrom(situation: Situation, load: Load) {
  return {
    decidedAt: new Date(situation.nowMs).toISOString(),
    revision: situation.revision,
    from: decidedReplicas(situation),
    isApplied: situation.goals.recommendOnly !== true,
    rps: rounded(load.rps),
  };
}

function measurements(window: readonly Sample[], { replicas, rps }: Load): string {
  const seconds = Math.round(durationOf(window) / 1_000);
  const source = window.at(-1)?.source === "Prometheus" ? "Prometheus" : "the gateway";
  return `Over ${seconds} s, ${replicasText(replicas)} served ${rounded(rps)} calls a second (measured by ${source})`;
}

function replicasText(count: number): string {
  return `${count} ${count === 1 ? "replica" : "replicas"}`;
}
