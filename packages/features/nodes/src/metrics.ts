import {
  defineMetrics,
  family,
  type MetricFamily,
  type Scrape,
  stateSamples,
} from "@pi-controller/feature/metrics";
import {
  type MeshView,
  type MetricsSample,
  membershipStateSchema,
  type NodeView,
} from "@pi-controller/schema";

const gauge = (name: string, help: string) => ({ name, help, type: "gauge" }) as const;

export const nodeMetrics = defineMetrics({
  info: {
    ...gauge("picontroller_node_info", "The node's id, version and board; always 1."),
    labels: ["id", "version", "board"],
  },
  membership: {
    ...gauge("picontroller_node_membership", "1 for a node's current state in the mesh."),
    labels: ["node", "state"],
    isMeshWide: true,
  },
  simulated: gauge("picontroller_node_simulated", "1 if the board, and so its measurements, are simulated."),
  bootEpoch: gauge("picontroller_node_boot_epoch", "Increases with every start of the peer."),
  uptime: gauge("picontroller_node_uptime_seconds", "Uptime of the machine."),
  cpu: gauge("picontroller_node_cpu_usage_ratio", "Share of all cores in use."),
  load: {
    ...gauge("picontroller_node_load_average", "Load average over the number of minutes in the label."),
    labels: ["minutes"],
  },
  memoryUsed: gauge("picontroller_node_memory_used_bytes", "Memory in use."),
  memoryTotal: gauge("picontroller_node_memory_total_bytes", "Total memory of the machine."),
  processMemory: gauge("picontroller_node_process_memory_bytes", "Resident memory of the peer."),
  diskUsed: gauge("picontroller_node_disk_used_bytes", "Root file system in use."),
  diskTotal: gauge("picontroller_node_disk_total_bytes", "Size of the root file system."),
  temperature: gauge("picontroller_node_temperature_celsius", "Temperature of the processor."),
  throttling: {
    ...gauge("picontroller_node_throttling", "1 for each firmware flag that is set, such as underVoltage."),
    labels: ["flag"],
  },
  network: {
    name: "picontroller_node_network_bytes_total",
    help: "Bytes received or sent over a network interface since it came up.",
    type: "counter",
    labels: ["interface", "direction"],
  },
  nodes: {
    ...gauge("picontroller_mesh_nodes", "Number of nodes in each state."),
    labels: ["state"],
    isMeshWide: true,
  },
  partitioned: gauge(
    "picontroller_mesh_partitioned",
    "1 while the node cannot reach several others at once.",
  ),
  connections: gauge("picontroller_mesh_connections", "Open connections to other nodes."),
  localHealth: gauge(
    "picontroller_mesh_local_health",
    "0 when the peer keeps up with its own probes; more when it is slow itself.",
  ),
  documents: {
    ...gauge("picontroller_document_bytes", "Encoded size of the node's copy of the shared documents."),
    labels: ["document"],
  },
});

/** This node's own figures, and the states of all nodes. A stale measurement is left out. */
export function collectNodeMetrics(mesh: MeshView, scrape: Scrape): MetricFamily[] {
  const own = scrape.members.find(({ self }) => self);
  const sample = own?.metrics.value ?? null;
  const states = (scrape.isReporter ? scrape.members : []).flatMap(({ id, membership }) =>
    stateSamples({ node: scrape.nodeLabel(id) }, membershipStateSchema.options, membership.state),
  );
  return [
    ...(own === undefined ? [] : descriptions(own)),
    ...(sample === null ? [] : measurements(sample)),
    family(nodeMetrics.membership, states),
    ...meshFigures(mesh),
  ];
}

function descriptions({ board, id, membership, version }: NodeView): MetricFamily[] {
  const labels = { id, version: version ?? "", board: board?.family ?? "" };
  return [
    family(nodeMetrics.info, [{ labels, value: 1 }]),
    family(nodeMetrics.simulated, board === null ? null : Number(board.simulated)),
    family(nodeMetrics.bootEpoch, membership.bootEpoch),
  ];
}

function measurements(sample: MetricsSample): MetricFamily[] {
  const { load, network, throttling, underVoltage } = sample;
  const flags = throttling ?? (typeof underVoltage === "boolean" ? { underVoltage } : {});
  return [
    family(nodeMetrics.uptime, sample.uptimeSeconds),
    family(nodeMetrics.cpu, sample.cpuUsage),
    family(nodeMetrics.memoryUsed, sample.memoryUsedBytes),
    family(nodeMetrics.memoryTotal, sample.memoryTotalBytes),
    family(nodeMetrics.processMemory, sample.processMemoryBytes),
    family(nodeMetrics.diskUsed, sample.diskUsedBytes),
    family(nodeMetrics.diskTotal, sample.diskTotalBytes),
    family(nodeMetrics.temperature, sample.temperatureCelsius),
    family(
      nodeMetrics.load,
      ["1", "5", "15"].map((minutes, at) => ({ labels: { minutes }, value: load[at] ?? 0 })),
    ),
    family(
      nodeMetrics.throttling,
      Object.entries(flags).map(([flag, isSet]) => ({ labels: { flag }, value: Number(isSet) })),
    ),
    family(
      nodeMetrics.network,
      network.flatMap(({ name, receivedBytes, sentBytes }) => [
        { labels: { interface: name, direction: "received" }, value: receivedBytes },
        { labels: { interface: name, direction: "sent" }, value: sentBytes },
      ]),
    ),
  ];
}

function meshFigures({ connections, counts, document, localHealth, partition }: MeshView): MetricFamily[] {
  return [
    family(
      nodeMetrics.nodes,
      Object.entries(counts).map(([state, value]) => ({ labels: { state }, value })),
    ),
    family(nodeMetrics.partitioned, Number(partition !== null)),
    family(nodeMetrics.connections, connections.length),
    family(nodeMetrics.localHealth, localHealth),
    family(nodeMetrics.documents, [
      { labels: { document: "mesh" }, value: document.meshBytes },
      { labels: { document: "nodes" }, value: document.nodeBytes },
    ]),
  ];
}
