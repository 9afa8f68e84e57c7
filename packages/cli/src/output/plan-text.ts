import type { ClusterChange, PlannedVolume } from "@pi-controller/clusters/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { formatDiskBytes } from "@pi-controller/schema";
import { plainText } from "./plain-text.ts";
import { tableText } from "./table.ts";

/** What a change of a cluster would do, for a person to decide. */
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
    stepLines(operation),
    canStart ? "Nothing has been changed: leave out --dry-run to start.\n" : "",
  ];
  return parts.filter((part) => part !== "").join("\n");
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

/** What an operation would do that nothing more is known of. */
export function operationPlanText(operation: OperationView): string {
  const remarks = operation.remarks.map((remark) => `${plainText(remark)}\n`).join("");
  const parts = [
    `${plainText(operation.title)}\n`,
    remarks,
    stepLines(operation),
    "Nothing has been changed.\n",
  ];
  return parts.filter((part) => part !== "").join("\n");
}

function stepLines({ steps }: Pick<OperationView, "steps">): string {
  return steps.map(({ title }, index) => `${index + 1}. ${plainText(title)}\n`).join("");
}

const labels: Readonly<Record<ClusterChange["nodes"][number]["findings"][number]["kind"], string>> = {
  repair: "Will be repaired on",
  warning: "Warning:",
  problem: "Problem:",
};
