import type { MetricFamily, MetricSample } from "@pi-controller/feature/metrics";
import type { NodeUseCases } from "@pi-controller/roster";
import {
  type MeshView,
  type MetricsSample,
  membershipStateSchema,
  type NodeView,
} from "@pi-controller/schema";

/** Prometheus metrics of all known nodes. Stale measurements are left out. */
export function nodeMetrics(nodes: Pick<NodeUseCases, "list" | "mesh">): readonly MetricFamily[] {
  const views = nodes.list({ limit: Number.POSITIVE_INFINITY, sort: "name" }).items;
  return [...nodeFamilies(views), ...sampleFamilies(views), ...meshFamilies(nodes.mesh())];
}

function nodeFamilies(views: readonly NodeView[]): MetricFamily[] {
  return [
    gauge("node_info", "The node's name, kind, version and board; always 1", views, (view) => [
      {
        labels: {
          name: view.name,
          kind: view.kind,
          version: view.version ?? "",
          board: view.board?.family ?? "",
        },
        value: 1,
      },
    ]),
    gauge("node_simulated", "1 if the node's board, and so its metrics, are simulated", views, ({ board }) =>
      one(board === null ? null : Number(board.simulated)),
    ),
    gauge("node_membership", "1 for the node's current state, as seen by this peer", views, (view) =>
      membershipStateSchema.options.map((state) => ({
        labels: { state },
        value: view.membership.state === state ? 1 : 0,
      })),
    ),
    gauge("node_boot_epoch", "Increases with every start of a node's peer", views, (view) =>
      one(view.membership.bootEpoch),
    ),
    gauge("node_metrics_age_seconds", "Time since this peer received a node's metrics", views, (view) =>
      one(view.metrics.ageMs === null ? null : view.metrics.ageMs / 1_000),
    ),
  ];
}

type Figure = (sample: MetricsSample) => number | null;

const plainGauges: readonly (readonly [name: string, help: string, value: Figure])[] = [
  ["node_uptime_seconds", "Uptime of the machine", (sample) => sample.uptimeSeconds],
  ["node_cpu_usage_ratio", "Share of all cores in use", (sample) => sample.cpuUsage],
  ["node_memory_used_bytes", "Memory in use", (sample) => sample.memoryUsedBytes],
  ["node_memory_total_bytes", "Total memory of the machine", (sample) => sample.memoryTotalBytes],
  ["node_disk_used_bytes", "Root file system in use", (sample) => sample.diskUsedBytes],
  ["node_disk_total_bytes", "Size of the root file system", (sample) => sample.diskTotalBytes],
  ["node_temperature_celsius", "Temperature of the processor", (sample) => sample.temperatureCelsius],
  ["node_process_memory_bytes", "Resident memory of the node's peer", (sample) => sample.processMemoryBytes],
];

function sampleFamilies(views: readonly NodeView[]): MetricFamily[] {
  const measured = (
    name: string,
    help: string,
    samplesOf: (sample: MetricsSample) => readonly MetricSample[],
  ) => gauge(name, help, views, ({ metrics }) => (metrics.value === null ? [] : samplesOf(metrics.value)));
  return [
    ...plainGauges.map(([name, help, value]) => measured(name, help, (sample) => one(value(sample)))),
    measured("node_load_average", "Load average over the number of minutes in the label", ({ load }) =>
      ["1", "5", "15"].map((minutes, at) => ({ labels: { minutes }, value: load[at] ?? 0 })),
    ),
    measured("node_throttling", "1 for each flag of the firmware that is set", (sample) => {
      const { throttling, underVoltage } = sample;
      const flags = throttling ?? (typeof underVoltage === "boolean" ? { underVoltage } : {});
      return Object.entries(flags).map(([flag, set]) => ({ labels: { flag }, value: set ? 1 : 0 }));
    }),
    {
      ...measured(
        "node_network_bytes_total",
        "Bytes transferred over a network interface since it came up",
        ({ network }) =>
          network.flatMap((card) => [
            { labels: { interface: card.name, direction: "received" }, value: card.receivedBytes },
            { labels: { interface: card.name, direction: "sent" }, value: card.sentBytes },
          ]),
      ),
      type: "counter",
    },
  ];
}

function meshFamilies(mesh: MeshView): MetricFamily[] {
  return [
    family(
      "mesh_nodes",
      "Number of nodes in each state, as seen by this peer",
      Object.entries(mesh.counts).map(([state, value]) => ({ labels: { state }, value })),
    ),
    family("mesh_partitioned", "1 while this peer cannot reach several members at once", [
      { value: mesh.partition === null ? 0 : 1 },
    ]),
    family("mesh_connections", "Open connections to other peers", [{ value: mesh.connections.length }]),
    family(
      "mesh_local_health",
      "0 when this peer keeps up with its own probes; more when it is slow itself",
      [{ value: mesh.localHealth }],
    ),
    family("document_bytes", "Encoded size of the shared documents", [
      { labels: { document: "mesh" }, value: mesh.document.meshBytes },
      { labels: { document: "nodes" }, value: mesh.document.nodeBytes },
    ]),
  ];
}

function gauge(
  name: string,
  help: string,
  views: readonly NodeView[],
  samplesOf: (view: NodeView) => readonly MetricSample[],
): MetricFamily {
  const samples = views.flatMap((view) =>
    samplesOf(view).map((sample) => ({ ...sample, labels: { node: view.id, ...sample.labels } })),
  );
  return family(name, help, samples);
}

function family(name: string, help: string, samples: readonly MetricSample[]): MetricFamily {
  return { name: `picontroller_${name}`, help, type: "gauge", samples };
}

function one(value: number | null): readonly MetricSample[] {
  return value === null ? [] : [{ value }];
}
