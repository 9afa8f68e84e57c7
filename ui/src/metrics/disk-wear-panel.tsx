import { getNodeWear } from "@pi-controller/nodes/contract";
import { formatDiskBytes, type NodeWear } from "@pi-controller/schema";
import { type Fact, Facts, Panel } from "../components/panel.tsx";
import type { NodeProperties } from "../features/define-feature.ts";
import { useLoaded } from "../session/session-context.ts";

/** A node's disk wear. Renders nothing while the node is unreachable, which its state already shows. */
export function DiskWearPanel({ node: { id } }: NodeProperties) {
  const { value } = useLoaded((client, call) => client.call(getNodeWear, { id }, call), [id]);
  if (value === null) return null;
  const isAlarming = value.state === "near-end" || value.state === "wears-fast";
  return (
    <Panel title="Disk wear" manual="guides/disks#wear">
      <p class={isAlarming ? "warning" : undefined}>{value.summary}</p>
      <Facts facts={wearFacts(value)} />
    </Panel>
  );
}

function wearFacts({ dailyBytes, usedPercent, writtenBytes }: NodeWear): readonly Fact[] {
  const perDay = (bytes: number | null) =>
    bytes === null ? "not known yet" : `${formatDiskBytes(bytes)} a day`;
  return [
    dailyBytes !== null && ["Pi-Controller", perDay(dailyBytes.peer)],
    dailyBytes !== null && ["K3s and pods", perDay(dailyBytes.k3s)],
    dailyBytes !== null && ["Other programs", perDay(dailyBytes.others)],
    writtenBytes !== null && ["Total written", formatDiskBytes(writtenBytes)],
    usedPercent !== null && [
      "Life used",
      usedPercent > 100 ? "over 100 %" : `${usedPercent - 10} to ${usedPercent} %`,
    ],
  ];
}
