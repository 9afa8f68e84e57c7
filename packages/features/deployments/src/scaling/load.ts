// Measurements of one function in one cluster, and the figures derived from them.
import { type CallFigures, combineFigures, latencyQuantileMs } from "../gateway/call-figures.ts";

/** The range of Prometheus' rates. It holds several scrapes at the usual interval of 15 s. */
export const RATE_RANGE_MS = 60_000;

export type Source = "gateway" | "Prometheus";

/** One interval between two measurements. */
export interface Sample {
  readonly durationMs: number;
  /** The desired and ready replica counts at the end of the interval. */
  readonly replicas: number;
  readonly readyReplicas: number;
  /** Undefined if nothing reported them. */
  readonly calls: CallFigures | undefined;
  readonly source: Source;
  /** The mean over the ready replicas, as a fraction of the CPU request; undefined if it was not measured. */
  readonly cpu: number | undefined;
  /** False if the calls at some node, or the CPU usage that a target needs, are missing. */
  readonly isComplete: boolean;
}

/** Consecutive samples, summed up. */
export interface Load {
  /** The ready replicas at the end. */
  readonly replicas: number;
  readonly requests: number;
  readonly errors: number;
  /** Successful calls a second. */
  readonly rps: number;
  /** The mean number of calls in progress, by Little's law. */
  readonly concurrency: number;
  readonly p99Ms: number | undefined;
  readonly cpu: number | undefined;
}

export function loadOf(samples: readonly Sample[]): Load {
  const measured = samples.flatMap(({ calls }) => calls ?? []);
  const calls = measured.length === 0 ? undefined : measured.reduce((sum, each) => combineFigures(sum, each));
  const { buckets = [], errors = 0, latencySumMs = 0, requests = 0 } = calls ?? {};
  const measuredMs = Math.max(1, durationOf(samples.filter((sample) => sample.calls !== undefined)));
  const cpus = samples.flatMap(({ cpu }) => cpu ?? []);
  return {
    replicas: samples.at(-1)?.readyReplicas ?? 0,
    requests,
    errors,
    rps: (Math.max(0, requests - errors) * 1_000) / measuredMs,
    concurrency: latencySumMs / measuredMs,
    p99Ms: latencyQuantileMs(buckets, 0.99),
    cpu: cpus.length === 0 ? undefined : cpus.reduce((sum, cpu) => sum + cpu) / cpus.length,
  };
}

/** The newest samples that cover a window, and at least two. @returns undefined if there are not enough yet */
export function windowOf(samples: readonly Sample[], windowMs: number): readonly Sample[] | undefined {
  let coveredMs = 0;
  for (let start = samples.length - 1; start >= 0; start--) {
    coveredMs += samples[start]?.durationMs ?? 0;
    if (coveredMs >= windowMs && start < samples.length - 1) return samples.slice(start);
  }
  return undefined;
}

export function durationOf(samples: readonly Sample[]): number {
  return samples.reduce((sum, { durationMs }) => sum + durationMs, 0);
}
