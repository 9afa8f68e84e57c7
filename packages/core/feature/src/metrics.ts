// How a feature declares and collects the Prometheus metrics that it adds to `/metrics`.
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import type { Access, NodeId, NodeView } from "@pi-controller/schema";

/** The declaration of a metric, from which the manual's list is generated too. */
export interface Metric<Label extends string = string> {
  /** Includes the unit, such as `picontroller_node_memory_used_bytes`. */
  readonly name: string;
  /** A sentence. */
  readonly help: string;
  readonly type: "gauge" | "counter" | "histogram";
  /** Each must have few values. `node` is added, unless it is listed or the metric is mesh-wide. */
  readonly labels?: readonly Label[];
  /** Every node knows it, so only the mesh's reporter serves it. */
  readonly isMeshWide?: true;
  /** What a caller needs besides `get metrics`. */
  readonly right?: Access;
}

export interface MetricSample<Label extends string = string> {
  readonly labels?: Readonly<Record<Label, string>>;
  readonly value: number;
  /** Appended to the family's name, for the series of a histogram. */
  readonly suffix?: "_bucket" | "_sum" | "_count";
}

export interface MetricFamily extends Metric {
  readonly samples: readonly MetricSample[];
}

/** One request for `/metrics`. */
export interface Scrape {
  readonly call: CallContext;
  readonly self: NodeId;
  /** The nodes that run a peer, including this one. */
  readonly members: readonly NodeView[];
  /** Whether this is the one node that serves mesh-wide metrics. */
  readonly isReporter: boolean;
  /** Whether the response will include a metric. Others are dropped anyway, so this only saves work. */
  wants(metric: Metric): boolean;
  /** The value of the label `node`: the node's name, made unique. */
  nodeLabel(node: NodeId): string;
  /** The number of clients that are subscribed to a streaming procedure. */
  readonly streamsOf: (definition: ProcedureDefinition) => number;
}

/**
 * Returns current values. It is called for every scrape, and at no other time. It must load nothing that the node does not
 * use, answer within five seconds, and ask other nodes only for a mesh-wide metric.
 */
export type MetricsCollector = (scrape: Scrape) => readonly MetricFamily[] | Promise<readonly MetricFamily[]>;

/**
 * Declares metrics, keeping the types of their labels. List the result in `scripts/reference/metrics.ts`.
 *
 * @example
 * const fanMetrics = defineMetrics({ speed: { name: "picontroller_fan_speed_ratio", help: "…", type: "gauge", labels: ["fan"] } });
 * const collect = () => [family(fanMetrics.speed, [{ labels: { fan: "rack" }, value: 0.5 }])];
 */
export function defineMetrics<const Declared extends Readonly<Record<string, Metric>>>(
  metrics: Declared,
): Declared {
  return metrics;
}

/** @param samples a plain number for a metric without labels; null if it is not known */
export function family<Label extends string = never>(
  metric: Metric<Label>,
  samples: readonly MetricSample<NoInfer<Label>>[] | number | null,
): MetricFamily {
  return { ...metric, samples: typeof samples === "number" ? [{ value: samples }] : (samples ?? []) };
}

/** A series for each value of the label `state`, which is 1 for the current one. So no series ends when the state changes. */
export function stateSamples<Label extends string, State extends string>(
  labels: Readonly<Record<Label, string>>,
  states: readonly State[],
  current: State,
): MetricSample<Label | "state">[] {
  return states.map((state) => ({ labels: { ...labels, state }, value: Number(state === current) }));
}
