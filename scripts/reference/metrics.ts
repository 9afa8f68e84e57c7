// The page of all Prometheus metrics.
import type { Metric } from "../../packages/core/feature/src/metrics.ts";
import { peerMetrics } from "../../packages/edges/http/src/prometheus/peer-metrics.ts";
import { clusterMetrics } from "../../packages/features/clusters/src/metrics.ts";
import { callMetrics } from "../../packages/features/deployments/src/gateway/call-meter.ts";
import { deviceMetrics } from "../../packages/features/devices/src/local/metrics.ts";
import { jobMetrics } from "../../packages/features/jobs/src/metrics.ts";
import { lockMetrics } from "../../packages/features/locks/src/metrics.ts";
import { nodeMetrics } from "../../packages/features/nodes/src/metrics.ts";
import { pinMetrics } from "../../packages/features/pins/src/metrics.ts";
import { problemMetrics } from "../../packages/features/problems/src/metrics.ts";
import { operationMetrics } from "../../peer/src/operation-metrics.ts";
import { code, codeList, page, prose, section, table } from "./markdown.ts";

const INTRODUCTION = `Every metric that a node serves at \`/metrics\`. [Monitor with Prometheus](../guides/prometheus.md) shows how to collect them.

- **From** says who serves a metric: each node for itself, or the [one node](../guides/prometheus.md#who-reports-what) that reports on the whole mesh.
- The label \`node\` is a node's name. If two nodes have the same name, the end of their ids is added.
- All metrics need the right \`get metrics\`. Those with a further **right** are left out for callers who lack it.
- A value that is not known has no series.`;

const SECTIONS: Readonly<Record<string, Readonly<Record<string, Metric>>>> = {
  Nodes: nodeMetrics,
  Problems: problemMetrics,
  Clusters: clusterMetrics,
  Operations: operationMetrics,
  Pins: pinMetrics,
  Devices: deviceMetrics,
  Jobs: jobMetrics,
  Locks: lockMetrics,
  "Apps in clusters": callMetrics,
  "The peer": peerMetrics,
};

export const allMetrics: readonly Metric[] = Object.values(SECTIONS).flatMap((each) => Object.values(each));

export function metricsPage(): string {
  const header = ["metric", "type", "labels", "from", "right", "meaning"];
  const sections = Object.entries(SECTIONS).map(([title, metrics]) =>
    section(title, table(header, Object.values(metrics).map(rowOf))),
  );
  return page("Metrics", INTRODUCTION, ...sections);
}

function rowOf({ help, isMeshWide, labels = [], name, right, type }: Metric): readonly string[] {
  return [
    code(name),
    type,
    codeList(isMeshWide ? labels : [...new Set(["node", ...labels])]),
    isMeshWide ? "one node" : "each node",
    right === undefined ? "" : code(`${right.verb} ${right.resource}`),
    prose(help),
  ];
}
