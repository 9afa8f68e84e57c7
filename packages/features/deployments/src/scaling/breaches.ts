// Compares a load with the requirements.
import type { Requirements } from "../runtime/spec.ts";
import type { ScalingCause } from "../runtime/status.ts";
import type { Load } from "./load.ts";

/** Fewer calls, or errors, than this in half a window are not significant. */
const MIN_CALLS = 5;
/** Like Kubernetes' autoscaler, ignore a CPU usage this close to its target. */
export const CPU_TOLERANCE = 0.1;
/** Calls in progress that keep a replica busy, unless the function declares its own limit: one for each core of a Pi. */
const DEFAULT_CONCURRENCY = 4;
const BUSY_FRACTION = 0.8;

/** A requirement that a load breaks. */
export interface Breach {
  readonly cause: ScalingCause;
  /** The factor by which the requirement is missed; above 1. */
  readonly severity: number;
  /** How many replicas should meet it, before any limit. */
  readonly replicas: number;
  /** The measurement and the target, for people. */
  readonly text: string;
}

export interface Goals extends Requirements {
  readonly maxConcurrency?: number | undefined;
}

/** @returns the breach that needs the most replicas first */
export function breachesOf(load: Load, goals: Goals): readonly Breach[] {
  return [latency, throughput, cpu, availability]
    .flatMap((check) => check(load, goals) ?? [])
    .toSorted((a, b) => b.replicas - a.replicas);
}

function latency(
  { p99Ms, replicas, requests }: Load,
  { maxP99LatencyMs: targetMs }: Goals,
): Breach | undefined {
  if (!targetMs || p99Ms === undefined || requests < MIN_CALLS || p99Ms <= targetMs) return undefined;
  const text = `p99 latency was ${rounded(p99Ms)} ms, above the target of ${targetMs} ms`;
  return proportional("latency", p99Ms / targetMs, replicas, text);
}

/** The requirement is a capacity. A low rate breaks it only if the replicas were busy, not if nobody called. */
function throughput({ concurrency, replicas, requests, rps }: Load, goals: Goals): Breach | undefined {
  const { maxConcurrency = DEFAULT_CONCURRENCY, minThroughputRps: targetRps } = goals;
  const isBusy = concurrency >= BUSY_FRACTION * maxConcurrency * replicas;
  if (!targetRps || !isBusy || requests < MIN_CALLS || rps >= targetRps) return undefined;
  const text = `throughput was below the required ${targetRps} calls a second, with ${rounded(concurrency)} calls in progress`;
  return proportional("throughput", targetRps / Math.max(rps, targetRps / 1_000), replicas, text);
}

function cpu(load: Load, { cpuUtilizationTarget: target }: Goals): Breach | undefined {
  if (!target || load.cpu === undefined || load.cpu <= target * (1 + CPU_TOLERANCE)) return undefined;
  const text = `CPU usage was ${percent(load.cpu)} of the request, above the target of ${percent(target)}`;
  return proportional("cpu", load.cpu / target, load.replicas, text);
}

/** The plan's replicas cover the loss of nodes. This covers calls that fail although the replicas are up. */
function availability(
  { errors, replicas, requests }: Load,
  { availability: target }: Goals,
): Breach | undefined {
  if (!target || errors < MIN_CALLS || errors <= requests * (1 - target)) return undefined;
  return {
    cause: "availability",
    severity: errors / requests / Math.max(1 - target, 1e-9),
    replicas: replicas + 1,
    text: `${percent(errors / requests)} of calls failed, more than the ${percent(1 - target)} that the availability target allows`,
  };
}

function proportional(cause: ScalingCause, severity: number, replicas: number, text: string): Breach {
  return { cause, severity, replicas: Math.ceil(replicas * severity), text };
}

/** To three significant digits. */
export function rounded(value: number): number {
  return Number(value.toPrecision(3));
}

export function percent(fraction: number): string {
  return `${rounded(fraction * 100)}%`;
}
