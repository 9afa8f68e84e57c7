import { manifests } from "@pi-controller/catalog/manifests";
import { defineMetrics, family, type MetricFamily, type MetricSample } from "@pi-controller/feature/metrics";
import { eventTypesOf } from "@pi-controller/schema";

export const peerMetrics = defineMetrics({
  reporter: {
    name: "picontroller_mesh_reporter",
    help: "1 on the node that serves the mesh-wide metrics.",
    type: "gauge",
  },
  failures: {
    name: "picontroller_scrape_failed_collectors",
    help: "Features whose metrics are missing from this scrape. The node's log says why.",
    type: "gauge",
  },
  requests: {
    name: "picontroller_http_requests_total",
    help: "HTTP requests handled.",
    type: "counter",
    labels: ["method", "route", "status"],
  },
  durations: {
    name: "picontroller_http_request_duration_seconds",
    help: "Time from receiving a request's headers to sending the response.",
    type: "histogram",
    labels: ["method", "route"],
  },
  events: {
    name: "picontroller_events_total",
    help: "Events added to the node's log since its peer started, including those of other nodes.",
    type: "counter",
    labels: ["type"],
  },
  eventStreams: {
    name: "picontroller_event_streams",
    help: "Clients that are watching events.",
    type: "gauge",
  },
  cpu: { name: "process_cpu_seconds_total", help: "Processor time that the peer has used.", type: "counter" },
  memory: { name: "process_resident_memory_bytes", help: "Resident memory of the peer.", type: "gauge" },
  heap: { name: "nodejs_heap_used_bytes", help: "JavaScript heap in use.", type: "gauge" },
  uptime: { name: "process_uptime_seconds", help: "Time since the peer started.", type: "gauge" },
});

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
  readonly #statuses = new Map<
    string,
    { readonly labels: Record<"method" | "route" | "status", string>; value: number }
  >();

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
      family(peerMetrics.requests, [...this.#statuses.values()]),
      family(peerMetrics.durations, [...this.#durations.values()].flatMap(histogramSamples)),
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
    const samples = [...this.#counts].map(([type, value]) => ({ labels: { type }, value }));
    return family(peerMetrics.events, samples);
  }
}

/** Metrics of this process, under the names that Prometheus' client libraries use. */
export function processMetrics(): readonly MetricFamily[] {
  const { user, system } = process.cpuUsage();
  const memory = process.memoryUsage();
  return [
    family(peerMetrics.cpu, (user + system) / 1e6),
    family(peerMetrics.memory, memory.rss),
    family(peerMetrics.heap, memory.heapUsed),
    family(peerMetrics.uptime, process.uptime()),
  ];
}
