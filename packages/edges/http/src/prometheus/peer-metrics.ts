import { manifests } from "@pi-controller/catalog/manifests";
import type { MetricFamily, MetricSample } from "@pi-controller/feature/metrics";
import { eventTypesOf } from "@pi-controller/schema";

/** Upper bounds in seconds: from a cached answer on a fast machine to a join that has to dial. */
const BUCKETS = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10] as const;

interface Durations {
  readonly method: string;
  readonly route: string;
  /** Cumulative bucket counts, in the order of `BUCKETS`. Empty buckets have no entry. */
  readonly counts: number[];
  total: number;
  sumSeconds: number;
}

/** Counts requests. Labels are routes instead of paths, which keeps their number small. */
export class RequestMetrics {
  readonly #durations = new Map<string, Durations>();
  readonly #statuses = new Map<string, { readonly labels: Record<string, string>; value: number }>();

  /** @param request.route a route's path pattern, or the kind of request; never text from the client */
  record(request: { method: string; route: string; status: number; durationMs: number }): void {
    const { method, route, status } = request;
    const statusKey = `${method} ${route} ${status}`;
    const counter = this.#statuses.get(statusKey) ?? {
      labels: { method, route, status: String(status) },
      value: 0,
    };
    counter.value += 1;
    this.#statuses.set(statusKey, counter);
    this.#observe(method, route, request.durationMs / 1_000);
  }

  #observe(method: string, route: string, seconds: number): void {
    const key = `${method} ${route}`;
    const durations = this.#durations.get(key) ?? { method, route, counts: [], total: 0, sumSeconds: 0 };
    for (const [index, bound] of BUCKETS.entries()) {
      if (seconds <= bound) durations.counts[index] = (durations.counts[index] ?? 0) + 1;
    }
    durations.total += 1;
    durations.sumSeconds += seconds;
    this.#durations.set(key, durations);
  }

  collect(): readonly MetricFamily[] {
    return [
      {
        name: "picontroller_http_requests_total",
        help: "HTTP requests handled",
        type: "counter",
        samples: [...this.#statuses.values()],
      },
      {
        name: "picontroller_http_request_duration_seconds",
        help: "Time from receiving a request's headers to sending the response",
        type: "histogram",
        samples: [...this.#durations.values()].flatMap(histogramSamples),
      },
    ];
  }
}

function histogramSamples({ method, route, counts, total, sumSeconds }: Durations): MetricSample[] {
  const bucket = (bound: string, value: number): MetricSample => ({
    suffix: "_bucket",
    labels: { method, route, le: bound },
    value,
  });
  return [
    ...BUCKETS.map((bound, index) => bucket(String(bound), counts[index] ?? 0)),
    bucket("+Inf", total),
    { suffix: "_sum", labels: { method, route }, value: sumSeconds },
    { suffix: "_count", labels: { method, route }, value: total },
  ];
}

/** Counts events by type. Types that this version does not know count as one, to bound the labels. */
export class EventCounter {
  readonly #knownTypes = eventTypesOf(Object.values(manifests));
  readonly #counts = new Map<string, number>();

  count(type: string): void {
    const label = this.#knownTypes.has(type) ? type : "other";
    this.#counts.set(label, (this.#counts.get(label) ?? 0) + 1);
  }

  collect(): MetricFamily {
    return {
      name: "picontroller_events_total",
      help: "Events added to this peer's log since it started",
      type: "counter",
      samples: [...this.#counts].map(([type, value]) => ({ labels: { type }, value })),
    };
  }
}

/** @param clients the number of open event streams */
export function eventStreamMetrics(clients: number): MetricFamily {
  return family("picontroller_event_streams", "gauge", "Clients that are watching events", clients);
}

/** Metrics of this process, under the names that Prometheus' client libraries use. */
export function processMetrics(): readonly MetricFamily[] {
  const { user, system } = process.cpuUsage();
  const memory = process.memoryUsage();
  return [
    family("process_cpu_seconds_total", "counter", "Processor time used", (user + system) / 1e6),
    family("process_resident_memory_bytes", "gauge", "Resident memory", memory.rss),
    family("nodejs_heap_used_bytes", "gauge", "JavaScript heap in use", memory.heapUsed),
    family("process_uptime_seconds", "gauge", "Process uptime", process.uptime()),
  ];
}

function family(name: string, type: "counter" | "gauge", help: string, value: number): MetricFamily {
  return { name, type, help, samples: [{ value }] };
}
