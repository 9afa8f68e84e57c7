import { listAuditRecords, listPendingNodes, listUsers } from "@pi-controller/access/contract";
import { listBackups } from "@pi-controller/backups/contract";
import { listClusterNodes, listClusters, listReleases } from "@pi-controller/clusters/contract";
import {
  confirmFirewall,
  listFirewalls,
  removeFirewall,
  tryFirewall,
} from "@pi-controller/firewall/contract";
import { listClusterPins, shownHolder } from "@pi-controller/kubernetes/contract";
import { logFieldsText, showLog } from "@pi-controller/logs/contract";
import {
  type Check,
  diagnoseNode,
  hasFailedCheck,
  headerInterfaces,
  setInterface,
  showInterfaces,
  testPins,
} from "@pi-controller/machine/contract";
import { getMeshAddress, setMeshAddress } from "@pi-controller/mesh-address/contract";
import { listEvents, listNodes } from "@pi-controller/nodes/contract";
import { listOperations } from "@pi-controller/operations/contract";
import { listReservations, reservePin, showPins, writePin } from "@pi-controller/pins/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { GpioView, Observed } from "@pi-controller/schema";
import { listSystems, listUpgrades } from "@pi-controller/upgrades/contract";
import type * as z from "zod";
import { ageText, dataText } from "./cells.ts";
import type { Column } from "./table.ts";

export interface Table {
  readonly rows: (output: unknown) => readonly unknown[];
  readonly columns: readonly Column<never>[];
  /** Of a change of several nodes: whether one of them did not do it. */
  readonly hasFailed: (output: unknown) => boolean;
  /** What people should know beside the rows. */
  readonly note: (output: unknown) => string | null;
  /** Other things that the output has; they follow as a table of their own. */
  readonly next: Pick<Table, "rows" | "columns"> | undefined;
}

const reservationColumns: readonly Column<GpioView>[] = [
  { title: "Node", of: ({ nodeName }) => nodeName },
  { title: "Pin", of: ({ resource }) => resource },
  { title: "Mode", of: ({ mode }) => mode.kind },
  {
    title: "Value",
    of: ({ observed, state }) => (state === "waiting" ? "waiting" : valueText(observed.value)),
  },
  { title: "Held by", of: (view) => shownHolder(view).who },
  { title: "Name", of: (view) => shownHolder(view).name },
  {
    title: "Ends in",
    of: ({ remainingMs, ttlMs }) =>
      ttlMs === null ? "-" : remainingMs === null ? "unknown" : `${Math.ceil(remainingMs / 1_000)}s`,
  },
  { title: "Id", isWide: true, of: ({ id }) => id },
  { title: "Token", isWide: true, of: ({ token }) => token },
];

const checkColumns: readonly Column<Check>[] = [
  { title: "Check", of: ({ name }) => name },
  { title: "Result", of: ({ status }) => status },
  { title: "Details", of: ({ detail }) => detail },
];

/** Below the table, where a command is not cut to the width of a column. */
function checksNote({ checks, simulated }: z.infer<typeof testPins.output>): string | null {
  const fixes = checks.flatMap(({ fix, name }) => (fix === undefined ? [] : [`${name}: ${fix}`]));
  return [...(simulated ? ["This board is simulated."] : []), ...fixes].join("  ") || null;
}

function interfacesNote({
  items,
  restartNeeded,
  simulated,
}: z.infer<typeof showInterfaces.output>): string | null {
  if (items.length === 0) return "This machine has no config.txt, so it has no interfaces to turn on or off";
  const notes = [
    ...(simulated ? ["This board is simulated."] : []),
    ...(restartNeeded ? ["Restart the node to apply the change: pictl nodes restart NODE"] : []),
  ];
  return notes.join(" ") || null;
}

const NO_ADDRESS =
  "The mesh has no virtual address, at which a node that is on would answer. To set a free one of your network: " +
  "pictl mesh-address set --address 192.168.1.50";

/** Tables made by hand, by the names of procedures. */
export const tables: ReadonlyMap<string, Table> = new Map([
  table(listNodes, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "State", of: ({ kind, membership }) => (kind === "manual" ? "no peer" : membership.state) },
    { title: "Model", of: ({ board }) => board?.family },
    { title: "Temperature", of: ({ metrics }) => measured(metrics.value?.temperatureCelsius, "°C") },
    { title: "CPU", of: ({ metrics }) => share(metrics.value?.cpuUsage) },
    {
      title: "Memory",
      of: ({ metrics: { value } }) => share(value && value.memoryUsedBytes / value.memoryTotalBytes),
    },
    { title: "Seen", of: ({ lastSeen, self }) => (self ? "now" : ageText(lastSeen)) },
    { title: "Version", isWide: true, of: ({ version }) => version },
    {
      title: "Keys",
      isWide: true,
      of: ({ keysInTpm, kind }) => (kind === "manual" ? null : keysInTpm === true ? "TPM" : "disk"),
    },
    { title: "Address", isWide: true, of: ({ address, apiUrls }) => apiUrls[0] ?? address },
    { title: "Id", isWide: true, of: ({ id }) => id },
  ]),
  table(listEvents, ({ items }) => items.toReversed(), [
    { title: "Time", of: ({ timestamp }) => timestamp },
    { title: "Event", of: ({ type }) => type },
    { title: "Node", isWide: true, of: ({ node }) => node },
    { title: "What", of: ({ data }) => dataText(data) },
  ]),
  table(showLog, ({ items }) => items, [
    { title: "Time", of: ({ time }) => time },
    { title: "Level", of: ({ level }) => level },
    { title: "Part", of: ({ component }) => component },
    { title: "Message", of: ({ fields, message }) => `${message}  ${logFieldsText(fields)}`.trimEnd() },
  ]),
  ...[showInterfaces, setInterface].map((command) =>
    table(
      command,
      ({ items }) => items,
      [
        { title: "Interface", of: ({ name }) => name },
        { title: "Now", of: ({ active }) => (active ? "on" : "off") },
        { title: "After a restart", of: ({ afterRestart }) => (afterRestart ? "on" : "off") },
        {
          title: "Default pins",
          of: ({ name }) => headerInterfaces[name].pins.map((pin) => `GPIO${pin}`).join(" "),
        },
      ],
      { note: interfacesNote },
    ),
  ),
  table(diagnoseNode, ({ checks }) => checks, checkColumns, {
    hasFailed: ({ checks }) => hasFailedCheck(checks),
    note: checksNote,
  }),
  table(testPins, ({ checks }) => checks, checkColumns, {
    hasFailed: ({ checks }) => hasFailedCheck(checks),
    note: checksNote,
  }),
  table(listReservations, ({ items }) => items, reservationColumns),
  table(reservePin, (reservation) => [reservation], reservationColumns),
  table(writePin, (reservation) => [reservation], reservationColumns),
  table(showPins, ({ header }) => header, [
    { title: "Place", of: ({ position }) => position },
    { title: "Pin", of: ({ gpio, kind }) => (gpio === null ? kind : `GPIO${gpio}`) },
    { title: "Functions", of: ({ functions }) => functions.map(({ name }) => name).join(" ") },
    { title: "At power-up", isWide: true, of: ({ powerUpPull }) => powerUpPull },
    {
      title: "In use",
      of: ({ bus, reservation, reservedFor }) => bus ?? reservedFor ?? (reservation && "reserved"),
    },
  ]),
  table(listUsers, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Called", of: ({ displayName }) => displayName },
    { title: "Roles", of: ({ roles }) => roles.join(", ") },
    { title: "State", of: ({ disabled }) => (disabled ? "disabled" : "active") },
    { title: "Id", isWide: true, of: ({ id }) => id },
  ]),
  table(listPendingNodes, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
    { title: "Found", of: ({ foundAt }) => ageText(foundAt) },
    { title: "Id", of: ({ id }) => id },
    { title: "Problem", of: ({ problem }) => problem },
  ]),
  table(listAuditRecords, ({ items }) => items.toReversed(), [
    { title: "Time", of: ({ at }) => at },
    { title: "Who", of: ({ actor }) => actor },
    { title: "Action", of: ({ action }) => action },
    { title: "Target", of: ({ target }) => target },
    { title: "Outcome", of: ({ outcome }) => outcome },
    { title: "Detail", isWide: true, of: ({ detail }) => detail },
  ]),
  table(listClusters, ({ items }) => items, [
    { title: "Name", of: ({ id }) => id },
    { title: "State", of: ({ state }) => state },
    { title: "Nodes", of: ({ nodes }) => nodes.length },
    { title: "Version", of: ({ version }) => version },
    { title: "Age", of: ({ createdAt }) => ageText(createdAt) },
    { title: "Data in", isWide: true, of: ({ datastore }) => datastore },
    { title: "API", isWide: true, of: ({ apiUrls }) => apiUrls[0] },
    { title: "Description", isWide: true, of: ({ description }) => description },
  ]),
  table(listClusterNodes, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Role", of: ({ role }) => role },
    { title: "State", of: ({ state }) => state },
    { title: "Version", of: ({ version }) => version },
    { title: "Certificates end", isWide: true, of: ({ certificateExpiresAt }) => certificateExpiresAt },
    { title: "Not as it should be", of: ({ drift }) => drift.join("; ") },
  ]),
  table(listClusterPins, ({ items }) => items, [
    { title: "Namespace", of: ({ namespace }) => namespace },
    { title: "Kind", of: ({ kind }) => kind },
    { title: "Name", of: ({ name }) => name },
    { title: "Pin", of: ({ resources }) => resources.join(", ") },
    { title: "Node", of: ({ kubeName }) => kubeName },
    { title: "State", of: ({ state }) => state },
    { title: "For", of: ({ since }) => ageText(since) },
    { title: "Pod", of: ({ pods }) => pods.join(", ") },
    { title: "Why", of: ({ message }) => message },
  ]),
  table(
    listBackups,
    ({ items }) => items,
    [
      { title: "Id", of: ({ id }) => id },
      { title: "Age", of: ({ madeAt }) => ageText(madeAt) },
      { title: "Trial", of: ({ trial }) => trial.state },
      { title: "By", of: ({ by }) => by ?? "schedule" },
      { title: "Copies", of: ({ holders }) => holders.length },
      { title: "Problem", of: ({ trial }) => trial.problem },
    ],
    {
      note: ({ problem }) => problem,
      next: table(listBackups, ({ clusters }) => clusters, [
        { title: "Id", of: ({ id }) => id },
        { title: "Age", of: ({ madeAt }) => ageText(madeAt) },
        { title: "Trial", of: ({ trial }) => trial.state },
        { title: "Cluster", of: ({ cluster }) => cluster },
        { title: "Copies", of: ({ holders }) => holders.length },
        { title: "Problem", of: ({ trial }) => trial.problem },
      ]),
    },
  ),
  table(listReleases, ({ items }) => items, [
    { title: "Version", of: ({ version }) => version },
    { title: "File", of: ({ fileName }) => fileName },
    { title: "Size", of: ({ bytes }) => `${Math.round(bytes / 1_000_000)} MB` },
    { title: "Nodes", of: ({ holders }) => holders.length },
    { title: "Confirmed", of: ({ confirmed }) => (confirmed ? "yes" : "no") },
  ]),
  table(listUpgrades, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Version", of: ({ version }) => version ?? "unknown" },
    { title: "Architecture", isWide: true, of: ({ architecture }) => architecture },
    { title: "Note", of: ({ isAlive, obstacle }) => obstacle ?? (isAlive ? null : "offline") },
  ]),
  table(listSystems, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "System", of: ({ operatingSystem }) => operatingSystem ?? "unknown" },
    { title: "Kernel", of: ({ kernel }) => kernel },
    { title: "Note", of: ({ isAlive, obstacle }) => obstacle ?? (isAlive ? null : "offline") },
  ]),
  table(listFirewalls, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Firewall", of: ({ state }) => state },
    { title: "Further ports", of: ({ settings }) => settings?.ports.join(", ") ?? null },
    { title: "Note", of: ({ obstacle }) => obstacle },
  ]),
  ...[tryFirewall, confirmFirewall, removeFirewall].map((change) =>
    table(
      change,
      ({ items }) => items,
      [
        { title: "Name", of: ({ name }) => name },
        { title: "Firewall", of: ({ state }) => state },
        { title: "Problem", of: ({ problem }) => problem },
      ],
      { hasFailed: ({ items }) => items.some(({ problem }) => problem !== null) },
    ),
  ),
  ...[getMeshAddress, setMeshAddress].map((command) =>
    table(
      command,
      ({ address, nodes }) => nodes.map((node) => ({ ...node, address })),
      [
        { title: "Address", of: ({ address }) => address },
        { title: "Node", of: ({ name }) => name },
        { title: "State", of: ({ state }) => state },
        { title: "Problem", of: ({ problem }) => problem },
      ],
      { note: ({ address }) => (address === null ? NO_ADDRESS : null) },
    ),
  ),
  table(listOperations, ({ items }) => items, [
    { title: "Id", of: ({ id }) => id },
    { title: "State", of: ({ state }) => state },
    { title: "Progress", of: ({ progress }) => `${Math.floor(progress * 100)} %` },
    { title: "By", of: ({ by }) => by },
    { title: "Age", of: ({ createdAt }) => ageText(createdAt) },
    { title: "What", of: ({ title }) => title },
  ]),
]);

function valueText(observed: Observed | null): string | null {
  if (observed === null) return "unknown";
  const { dutyCycle, fault, frequencyHz, level, stopped } = observed;
  if (fault !== null) return `fault: ${fault}`;
  if (stopped) return "stopped";
  return dutyCycle === null ? level : `${Math.round(dutyCycle * 1_000) / 10}%,${frequencyHz ?? "?"}Hz`;
}

function measured(value: number | null | undefined, unit: string): string | null {
  return typeof value === "number" ? `${Math.round(value)} ${unit}` : null;
}

function share(ratio: number | null | undefined): string | null {
  return typeof ratio === "number" ? measured(ratio * 100, "%") : null;
}

function table<Output extends z.ZodType, Row>(
  { name }: ProcedureDefinition<z.ZodObject, Output>,
  rows: (output: z.infer<Output>) => readonly Row[],
  columns: readonly Column<Row>[],
  more: {
    readonly hasFailed?: (output: z.infer<Output>) => boolean;
    readonly note?: (output: z.infer<Output>) => string | null;
    readonly next?: readonly [string, Table];
  } = {},
): readonly [string, Table] {
  return [
    name,
    {
      rows: (output) => rows(output as z.infer<Output>),
      columns,
      hasFailed: (output) => more.hasFailed?.(output as z.infer<Output>) ?? false,
      note: (output) => more.note?.(output as z.infer<Output>) ?? null,
      next: more.next?.[1],
    },
  ];
}
