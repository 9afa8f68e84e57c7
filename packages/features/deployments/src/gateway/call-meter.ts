import { defineMetrics, family, type MetricFamily, type MetricSample } from "@pi-controller/feature/metrics";
import { RecentMap } from "@pi-controller/runtime";
import { type CallFigures, figuresKey, LATENCY_BOUNDS_MS, MAX_FUNCTIONS, noCalls } from "./call-figures.ts";

const labels = ["cluster", "deployment", "function"] as const;

export const callMetrics = defineMetrics({
  requests: {
    name: "picontroller_function_requests_total",
    help: "Calls that the node passed to a function.",
    type: "counter",
    labels,
  },
  errors: {
    name: "picontroller_function_errors_total",
    help: "Calls that found no capacity, got no response, or got a 5xx status.",
    type: "counter",
    labels,
  },
  durations: {
    name: "picontroller_function_duration_seconds",
    help: "Duration of calls, including the wait for a free replica.",
    type: "histogram",
    labels,
  },
});

export interface MeasuredCall extends Pick<CallFigures, "deployment" | "function"> {
  readonly latencyMs: number;
  readonly isError: boolean;
}

/** Counts the calls that this node delivers, in memory. */
export class CallMeter {
  readonly #figures = new RecentMap<string, CallFigures>(MAX_FUNCTIONS);

  record(call: MeasuredCall): void {
    const key = figuresKey(call);
    const figures = this.#figures.get(key) ?? noCalls(call.deployment, call.function);
    const bound = LATENCY_BOUNDS_MS.findIndex((boundMs) => call.latencyMs <= boundMs);
    const bucket = bound === -1 ? LATENCY_BOUNDS_MS.length : bound;
    figures.requests += 1;
    figures.errors += Number(call.isError);
    figures.latencySumMs += call.latencyMs;
    figures.buckets[bucket] = (figures.buckets[bucket] ?? 0) + 1;
    this.#figures.set(key, figures);
  }

  /** A copy of the counters. */
  figures(): CallFigures[] {
    return structuredClone([...this.#figures.values()]);
  }

  /** @param cluster this node's, as a label */
  metrics(cluster: string): MetricFamily[] {
    const samples = (of: (figures: CallFigures) => readonly MetricSample[]): MetricSample[] =>
      [...this.#figures.values()].flatMap((figures) =>
        of(figures).map((sample) => ({
          ...sample,
          labels: { cluster, deployment: figures.deployment, function: figures.function, ...sample.labels },
        })),
      );
    const requests = samples((figures) => [{ value: figures.requests }]);
    const errors = samples((figures) => [{ value: figures.errors }]);
    return [
      family(callMetrics.requests, requests),
      family(callMetrics.errors, errors),
      family(callMetrics.durations, samples(histogramOf)),
    ];
  }
}

function histogramOf({ buckets, latencySumMs, requests }: CallFigures): MetricSample[] {
  let cumulative = 0;
  return [
    ...buckets.map((count, index): MetricSample => {
      const boundMs = LATENCY_BOUNDS_MS[index];
      cumulative += count;
      return {
        suffix: "_bucket",
        labels: { le: boundMs === undefined ? "+Inf" : String(boundMs / 1_000) },
        value: cumulative,
      };
    }),
    { suffix: "_sum", value: latencySumMs / 1_000 },
    { suffix: "_count", value: requests },
  ];
}
