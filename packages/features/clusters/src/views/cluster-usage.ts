import type { MetricsSample, NodeId } from "@pi-controller/schema";
import type { ClusterUsage } from "../contract/index.ts";
import type { KubeHealthRecord } from "../records.ts";

/** The part of a node's view that usage depends on. */
export interface MeasuredMachine {
  readonly id: NodeId;
  readonly board: { readonly cpuCores: number } | null;
  readonly metrics: {
    readonly value: Pick<MetricsSample, "cpuUsage" | `${"disk" | "memory"}${"Total" | "Used"}Bytes`> | null;
  };
}

interface Member {
  readonly record: { readonly node: NodeId };
  readonly isAlive: boolean;
  readonly health: KubeHealthRecord | undefined;
}

/** Adds up the mesh's own measurements, so it needs neither metrics-server nor a working cluster. */
export function clusterUsage(
  members: readonly Member[],
  machines: readonly MeasuredMachine[],
): ClusterUsage | undefined {
  const measured = members.flatMap(({ health, isAlive, record }) => {
    const machine = machines.find(({ id }) => id === record.node);
    const sample = machine?.metrics.value;
    if (!isAlive || !sample) return [];
    const cores = machine.board?.cpuCores ?? 0;
    // The system's disk stands in until the node has measured that of K3s.
    const storage = health?.storage ?? { totalBytes: sample.diskTotalBytes, usedBytes: sample.diskUsedBytes };
    return [{ ...sample, ...storage, cores, usedCores: cores * (sample.cpuUsage ?? 0) }];
  });
  if (measured.length === 0) return undefined;
  const sum = (field: keyof (typeof measured)[number]): number =>
    measured.reduce((total, node) => total + (node[field] ?? 0), 0);
  return {
    nodes: measured.length,
    cpu: { totalCores: sum("cores"), usedCores: Math.round(sum("usedCores") * 100) / 100 },
    memory: { totalBytes: sum("memoryTotalBytes"), usedBytes: sum("memoryUsedBytes") },
    storage: { totalBytes: sum("totalBytes"), usedBytes: sum("usedBytes") },
  };
}
