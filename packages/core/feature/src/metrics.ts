// Types for the Prometheus metrics that a feature adds to `/metrics`.
import type { ProcedureDefinition } from "@pi-controller/procedures";

export interface MetricSample {
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: number;
  /** Appended to the family's name, for the series of a histogram. */
  readonly suffix?: "_bucket" | "_sum" | "_count";
}

export interface MetricFamily {
  /** Includes the unit, such as `picontroller_node_memory_used_bytes`. */
  readonly name: string;
  readonly help: string;
  readonly type: "gauge" | "counter" | "histogram";
  readonly samples: readonly MetricSample[];
}

/** Figures that only the edges know. */
export interface EdgeStatistics {
  /** The number of clients that are subscribed to a streaming procedure. */
  streamsOf(definition: ProcedureDefinition): number;
}

/** Returns current values. It is called for every scrape, and at no other time. */
export type MetricsCollector = (edges: EdgeStatistics) => readonly MetricFamily[];
