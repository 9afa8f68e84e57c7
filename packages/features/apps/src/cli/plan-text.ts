import { plainText } from "@pi-controller/cli-kit";
import type { AppPlan, NodePlan } from "../contract/index.ts";
import { mountLines } from "./mounts.ts";
import { portText } from "./tables.ts";

type Service = NodePlan["services"][number];
type NodeName = (id: string) => string;

const CHANGES: Readonly<Record<Service["change"], string>> = {
  add: "new",
  change: "changed",
  keep: "unchanged",
  remove: "removed",
};

/** Formats a plan for a terminal. Refusals come last, where they are seen. @param names of nodes, by id */
export function planText(plan: AppPlan, names: ReadonlyMap<string, string>): string {
  const nameOf: NodeName = (id) => names.get(id) ?? id;
  const where = (node: string): string => (plan.nodes.length > 1 ? ` on ${nameOf(node)}` : "");
  const remarks = plan.nodes.flatMap(({ node, remarks: own }) =>
    own.map((text) => {
      const isShared = plan.nodes.every((other) => other.remarks.includes(text));
      return `Note${isShared ? "" : where(node)}: ${text}`;
    }),
  );
  const sections = [
    ...plan.nodes
      .filter(({ services }) => services.length > 0)
      .map(({ mounts, node, services }) => [
        `${plan.name} on ${nameOf(node)}:`,
        ...services.flatMap(serviceLines),
        ...mountLines(mounts ?? []),
      ]),
    plan.isAccepted ? [webLine(plan), backupLine(plan, nameOf)] : [],
    [...new Set([...remarks, ...plan.remarks.map((text) => `Note: ${text}`)])],
    plan.nodes.flatMap(({ node, refusals }) =>
      refusals.map(({ message }) => `Refused on ${nameOf(node)}: ${message}`),
    ),
  ];
  return sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.map((line) => `${plainText(line)}\n`).join(""))
    .join("\n");
}

function serviceLines({ change, devices, image, name, ports, rootGrants, volumes }: Service): string[] {
  const rows = (title: string, texts: readonly string[]): string[] =>
    texts.map((text, index) => `    ${(index === 0 ? title : "").padEnd(13)}${text}`);
  return [
    `  ${name} (${CHANGES[change]})`,
    ...rows("Image", [image]),
    ...rows("Ports", ports.length === 0 ? [] : [ports.map(portText).join(", ")]),
    ...rows("Volumes", volumes.map(volumeText)),
    ...rows("Devices", devices),
    ...rows("Grants root", rootGrants),
  ];
}

function volumeText({ isReadOnly, source, target }: Service["volumes"][number]): string {
  return `${source || "anonymous"} at ${target}${isReadOnly ? " (read-only)" : ""}`;
}

function webLine({ urls, web }: AppPlan): string {
  if (web === null) return "Address: none. To choose a web port, add --web SERVICE:PORT";
  return `Address: ${urls.join(", ")} (port ${web.port} of ${web.service})`;
}

function backupLine({ backup }: AppPlan, nameOf: NodeName): string {
  if (backup === null) return "Backups: off";
  const { everyHours, keep, keeper, target } = backup;
  const place = target === null ? nameOf(keeper) : `a backup target of ${nameOf(keeper)}`;
  return `Backups: every ${everyHours} h to ${place}, keeping ${keep}`;
}
