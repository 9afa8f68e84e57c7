import { ageText, type Column, type CommandEntry, command, table } from "@pi-controller/cli-kit";
import { formatDiskBytes } from "@pi-controller/schema";
import {
  type AppNode,
  type AppSummary,
  type AppView,
  getApp,
  inspectAppNode,
  listAppBackups,
  listApps,
  type PublishedPort,
  startApp,
  stopApp,
} from "../contract/index.ts";
import { webText } from "./web.ts";

/** As Docker shows it, such as `127.0.0.1:8080->80/tcp`. */
export function portText({ address, protocol, published, target }: PublishedPort): string {
  const host = address === "" ? "" : `${address.includes(":") ? `[${address}]` : address}:`;
  return `${host}${published ?? "any"}->${target}/${protocol}`;
}

const summaryColumns: readonly Column<AppSummary>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "Kind", of: ({ kind }) => kind },
  { title: "State", of: ({ state }) => state },
  { title: "Runs on", of: ({ clusters, kind, nodes }) => (kind === "cluster" ? clusters : nodes).join(", ") },
  { title: "URL", of: ({ urls }) => urls.join(", ") },
  { title: "Last backup", of: ({ backedUpAt }) => ageText(backedUpAt) },
  { title: "Update", isOptional: true, of: ({ hasNewerImage }) => (hasNewerImage ? "available" : null) },
];

type Instance = AppView["instances"][number];

/** A node that has no containers yet gets one row, without a service. */
const servicesTable = table(
  ({ instances }: AppView) =>
    instances.flatMap((instance): { instance: Instance; service?: Instance["services"][number] }[] =>
      instance.services.length === 0
        ? [{ instance }]
        : instance.services.map((service) => ({ instance, service })),
    ),
  [
    { title: "Node", of: ({ instance }) => instance.node },
    { title: "Service", of: ({ service }) => service?.name },
    {
      title: "State",
      of: ({ instance, service }) =>
        service?.state === "exited" && service.exitCode !== null
          ? `exited (${service.exitCode})`
          : (service ?? instance).state,
    },
    { title: "Health", of: ({ service }) => (service?.health === "none" ? null : service?.health) },
    { title: "Restarts", of: ({ service }) => service?.restarts },
    {
      title: "CPU",
      of: ({ service }) => optional(service?.cpuPercent, (percent) => `${Math.round(percent)} %`),
    },
    { title: "Memory", of: ({ service }) => optional(service?.memoryBytes, formatDiskBytes) },
    { title: "Ports", of: ({ service }) => service?.ports.map(portText).join(", ") },
    {
      title: "Image",
      of: ({ service }) =>
        service?.hasNewerImage === true
          ? `${service.image} (${service.hasFailedUpdate ? "update rolled back" : "outdated"})`
          : service?.image,
    },
  ],
);

const settingsTable = table(
  (app: AppView) => [app],
  [
    { title: "Revision", of: ({ revision }) => revision },
    { title: "Labels", isOptional: true, of: ({ labels }) => labels },
    { title: "Web", of: ({ web }) => webText(web) },
    {
      title: "Backups",
      of: ({ backup }) => (backup ? `every ${backup.everyHours} h, keeping ${backup.keep}` : "off"),
    },
    { title: "Backup node", isOptional: true, of: ({ backup }) => backup?.keeper },
    { title: "Backup target", isOptional: true, of: ({ backup }) => backup?.target },
  ],
);

const keptDataTable = table(
  ({ keptData }: AppNode) => keptData,
  [
    { title: "Kept data", of: ({ id }) => id },
    { title: "App", of: ({ app }) => app },
    { title: "Reason", of: ({ reason }) => reason },
    { title: "Age", of: ({ at }) => ageText(at) },
    { title: "Size", of: ({ bytes }) => (bytes === null ? "unknown" : formatDiskBytes(bytes)) },
  ],
);

const otherContainersTable = table(
  ({ otherContainers }: AppNode) => otherContainers,
  [
    { title: "Other container", of: ({ name }) => name },
    { title: "State", of: ({ state }) => state },
    { title: "Ports", of: ({ ports }) => ports.map(portText).join(", ") },
    { title: "Image", of: ({ image }) => image },
  ],
);

export const tables: readonly CommandEntry[] = [
  command(listApps, {
    rows: ({ items }) => items,
    columns: [...summaryColumns, { title: "Problem", isOptional: true, of: ({ problem }) => problem }],
    emptyText: "There are no apps. To deploy one: pictl apps up compose.yaml",
  }),
  command([getApp, startApp, stopApp], { rows: (app): AppSummary[] => [app], columns: summaryColumns }),
  command(getApp, { moreTables: [settingsTable, servicesTable], note: appNote }),
  command(listAppBackups, {
    rows: ({ items }) => items,
    columns: [
      { title: "Id", of: ({ id }) => id.slice(0, 8) },
      { title: "Time", of: ({ at }) => at },
      { title: "Node", of: ({ formerName, node }) => formerName ?? node },
      { title: "Revision", of: ({ revision }) => revision },
      { title: "Size", of: ({ bytes }) => formatDiskBytes(bytes) },
      { title: "Trial restore", of: ({ testedAt }) => testedAt },
      { title: "Repository", of: ({ repository }) => repository },
    ],
    emptyText: "The app has no backups yet",
    note: ({ risks = [] }) => risks.map(({ message }) => message).join(" ") || null,
  }),
  command(inspectAppNode, {
    rows: (node) => [node],
    columns: [
      { title: "Node", of: ({ node }) => node },
      { title: "Apps allowed", of: ({ isAllowed }) => (isAllowed ? "yes" : "no") },
      { title: "Docker", of: ({ versions }) => versions.docker },
      { title: "Compose", of: ({ versions }) => versions.compose },
      { title: "Caddy", of: ({ versions }) => versions.caddy },
      { title: "restic", of: ({ versions }) => versions.restic },
    ],
    moreTables: [otherContainersTable, keptDataTable],
    note: ({ problem }) => problem,
  }),
];

function appNote(app: AppView): string | null {
  const risks = app.backupRisks?.map(({ message }) => message) ?? [];
  const state = stateNote({ ...app, problem: app.problem === risks[0] ? null : app.problem });
  return [...risks, ...(state === null ? [] : [state])].join(" ") || null;
}

function stateNote({ instances, isCertified, name, operation, problem, web }: AppView): string | null {
  const problems = instances.flatMap((each) =>
    each.problem === null ? [] : [`${each.node}: ${each.problem}`],
  );
  if (problems.length > 0) return problems.join(" ");
  if (problem !== null) return problem;
  if (operation !== null) return `It is being changed. To follow that: pictl operations get ${operation}`;
  return web === null || isCertified ? null : selfSignedText(name);
}

export function selfSignedText(name: string): string {
  return `${name}.local has a self-signed certificate until you run: pictl apps certify ${name}`;
}

function optional(value: number | null | undefined, format: (value: number) => string): string | null {
  return value === null || value === undefined ? null : format(value);
}
