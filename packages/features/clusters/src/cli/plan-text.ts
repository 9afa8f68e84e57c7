import { numberedLines, plainText, tableText } from "@pi-controller/cli-kit";
import { formatDiskBytes } from "@pi-controller/schema";
import type { ClusterChange, PlannedNode, PlannedVolume } from "../contract/index.ts";

/** Describes what a change would do to a cluster, so that a person can decide. */
export async function planText(
  {
    canStart,
    nodes,
    operation,
    volumes,
  }: Pick<ClusterChange, "canStart" | "nodes" | "operation" | "volumes">,
  width?: number,
): Promise<string> {
  const findings = nodes.flatMap((node) => node.findings.map((finding) => ({ ...finding, node: node.name })));
  const parts = [
    `${plainText(operation.title)}\n`,
    nodes.length === 0
      ? ""
      : await tableText(
          nodes,
          [
            { title: "Node", of: ({ name }) => name },
            { title: "Role", of: ({ role }) => role },
            ...(nodes.some(({ networks = [] }) => networks.length > 1)
              ? [{ title: "Network", of: networkText }]
              : []),
            { title: "Why", of: ({ reason }) => reason },
          ],
          width,
        ),
    findings
      .map(({ advice, kind, message, node }) =>
        plainText([`${labels[kind]} ${node}: ${message}.`, ...(advice === null ? [] : [advice])].join(" ")),
      )
      .concat(operation.remarks.map(plainText))
      .map((line) => `${line}\n`)
      .join(""),
    await volumesText(volumes),
    numberedLines(operation.steps.map(({ title }) => title)),
    canStart ? "Nothing was changed. Run it again without --dry-run to start.\n" : "",
  ];
  return parts.filter((part) => part !== "").join("\n");
}

function networkText({ networks }: PlannedNode): string | undefined {
  const used = networks?.find(({ isUsed }) => isUsed);
  return used && `${used.interface} ${used.address}`;
}

/** A table of the volumes that a change affects; empty without any. Paths are never cut off, so that they can be copied. */
export async function volumesText(volumes: readonly PlannedVolume[]): Promise<string> {
  if (volumes.length === 0) return "";
  return tableText(volumes, [
    { title: "Volume", of: ({ claim }) => claim },
    { title: "Node", of: ({ nodeName }) => nodeName },
    { title: "Size", of: ({ bytes }) => (bytes === null ? "unknown" : formatDiskBytes(bytes)) },
    { title: "Files", of: ({ action }) => (action === "keep" ? "kept" : "deleted") },
    { title: "Path", of: ({ path }) => path },
  ]);
}

const labels: Readonly<Record<ClusterChange["nodes"][number]["findings"][number]["kind"], string>> = {
  repair: "Will be repaired on",
  warning: "Warning:",
  problem: "Problem:",
};
