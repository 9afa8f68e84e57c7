import type { ClusterUsage, ClusterView } from "@pi-controller/clusters/contract";
import { Meter } from "../components/measurements.tsx";
import { Facts, Panel } from "../components/panel.tsx";
import { formatBytes } from "../format/quantity.ts";

/** A cluster's total and used CPU, memory and storage. */
export function UsagePanel({ cluster: { nodes, usage } }: { readonly cluster: ClusterView }) {
  if (usage === undefined) return null;
  const { totalCores, usedCores } = usage.cpu;
  return (
    <Panel title="Usage" label="Cluster usage">
      <Facts
        facts={[
          ["CPU", share(`${usedCores.toFixed(1)} of ${totalCores} cores`, usedCores / totalCores)],
          ["Memory", byteShare(usage.memory)],
          ["Storage", byteShare(usage.storage)],
        ]}
      />
      {usage.nodes < nodes.length && (
        <p class="muted">
          This counts {usage.nodes} of {nodes.length} nodes. The rest are not reporting.
        </p>
      )}
    </Panel>
  );
}

function byteShare({ totalBytes, usedBytes }: ClusterUsage["memory"]) {
  return share(`${formatBytes(usedBytes)} of ${formatBytes(totalBytes)}`, usedBytes / totalBytes);
}

function share(text: string, ratio: number) {
  return (
    <span class="value">
      <Meter ratio={ratio || 0} />
      {text}
    </span>
  );
}
