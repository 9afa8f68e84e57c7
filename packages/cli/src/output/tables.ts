import {
  listApiTokens,
  listAuditRecords,
  listCertificates,
  listClientCertificates,
  listJoinTokens,
  listPendingNodes,
  listSessions,
  listUsers,
  renewCertificate,
} from "@pi-controller/access/contract";
import { listBackups } from "@pi-controller/backups/contract";
import {
  downloadRelease,
  importRelease,
  listClusterNodes,
  listClusters,
  listReleases,
  type ReleaseTransfer,
} from "@pi-controller/clusters/contract";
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
  headerInterfaces,
  setInterface,
  showInterfaces,
  testPins,
} from "@pi-controller/machine/contract";
import { getMeshAddress, setMeshAddress } from "@pi-controller/mesh-address/contract";
import { getNodeMetrics, getNodeWear, listEvents, listNodes } from "@pi-controller/nodes/contract";
import { listOperations } from "@pi-controller/operations/contract";
import {
  clearStop,
  clearStopOfAll,
  getReservation,
  listReservations,
  listStops,
  reservePin,
  scanI2c,
  showPins,
  stopAllPins,
  stopPins,
  transferPin,
  writePin,
} from "@pi-controller/pins/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { GpioView, Observed } from "@pi-controller/schema";
import { listSystems, listUpgrades } from "@pi-controller/upgrades/contract";
import type * as z from "zod";
import { ageText, dataText } from "./cells.ts";
import type { Column } from "./table.ts";

export interface Table {
  readonly rows: (output: unknown) => readonly unknown[] | undefined;
  readonly columns: readonly Column<never>[];
  /** The ids of the nodes whose hardware is shown, so that a simulated board can be pointed out. */
  readonly boards: (output: unknown) => readonly string[];
  /** What people should know beside the rows. */
  readonly note: (output: unknown) => string | null;
  /** Other things that the output has; each kind follows as a table of its own. */
  readonly more: readonly Pick<Table, "rows" | "columns">[];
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
  { title: "Ends in", of: leaseText },
  { title: "Id", isWide: true, of: ({ id }) => id },
  { title: "Token", isWide: true, of: ({ token }) => token },
];

type Node = z.infer<typeof listNodes.output>["items"][number];

/** For `pictl top`. */
export const usageColumns: readonly Column<Node>[] = [
  { title: "Name", of: ({ name }) => name },
  { title: "State", of: ({ board, membership }) => marked(membership.state, board?.simulated) },
  { title: "CPU", of: ({ metrics }) => share(metrics.value?.cpuUsage) },
  { title: "Load", of: ({ metrics }) => metrics.value?.load[0]?.toFixed(2) },
  { title: "Memory", of: ({ metrics: { value } }) => ratio(value?.memoryUsedBytes, value?.memoryTotalBytes) },
  { title: "Disk", of: ({ metrics: { value } }) => ratio(value?.diskUsedBytes, value?.diskTotalBytes) },
  { title: "Temperature", of: ({ metrics }) => measured(metrics.value?.temperatureCelsius, "°C") },
];

const transferColumns: readonly Column<ReleaseTransfer>[] = [
  { title: "Version", of: ({ version }) => version },
  { title: "File", of: ({ fileName }) => fileName },
  { title: "Transfer", of: ({ state }) => state },
  { title: "Problem", of: ({ reason }) => reason },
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
    ...(simulated ? ["Simulated: these switches do not change the board's buses."] : []),
    ...(restartNeeded ? ["Restart the node to apply the change: pictl nodes restart NODE"] : []),
  ];
  return notes.join(" ") || null;
}

const NO_ADDRESS =
  "The mesh has no virtual address, at which a node that is on would answer. To set a free one of your network: " +
  "pictl mesh-address set --address 192.168.1.50";

/** Tables made by hand, by the names of procedures. */
export const tables: ReadonlyMap<string, Table> = new Map([
  table(
    listNodes,
    ({ items }) => items,
    [
      { title: "Name", of: ({ name }) => name },
      { title: "State", of: nodeState },
      { title: "Model", of: ({ board }) => board && marked(board.family, board.simulated) },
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
    ],
    { note: copiedCardsNote },
  ),
  table(listEvents, ({ items }) => items.toReversed(), [
    { title: "Time", of: ({ timestamp }) => timestamp },
    { title: "Event", of: ({ type }) => type },
    { title: "Node", of: ({ node }) => node },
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
    note: checksNote,
  }),
  table(testPins, ({ checks }) => checks, checkColumns, {
    note: checksNote,
  }),
  table(listReservations, ({ items }) => items, reservationColumns, {
    boards: ({ items }) => items.map(({ node }) => node),
  }),
  ...[reservePin, writePin, transferPin].map((command) =>
    table(command, (reservation) => [reservation], reservationColumns, { boards: ({ node }) => [node] }),
  ),
  ...[getNodeMetrics, getNodeWear, getReservation].map(
    (command: ProcedureDefinition<z.ZodObject, z.ZodType<{ node: string }>>) =>
      table(command, undefined, [], { boards: ({ node }) => [node] }),
  ),
  table(
    scanI2c,
    ({ addresses, bus }) =>
      addresses.map((address) => `i2c-${bus}:0x${address.toString(16).padStart(2, "0")}`),
    [{ title: "Device", of: (device) => device }],
    {
      boards: ({ node }) => [node],
      note: ({ addresses }) => (addresses.length === 0 ? "No device answered" : null),
    },
  ),
  ...[listStops, stopPins, stopAllPins, clearStop, clearStopOfAll].map((command) =>
    table(
      command,
      ({ mesh, nodes }) => [
        ...mesh.map((stop) => ({ ...stop, where: "(all)" })),
        ...nodes.flatMap(({ nodeName, stops }) => stops.map((stop) => ({ ...stop, where: nodeName }))),
      ],
      [
        { title: "Node", of: ({ where }) => where },
        { title: "Cause", of: ({ cause }) => cause },
        { title: "By", of: ({ by }) => by },
        { title: "Age", of: ({ since }) => ageText(since) },
        { title: "Reason", of: ({ reason }) => reason },
      ],
    ),
  ),
  table(
    showPins,
    ({ header }) => header,
    [
      { title: "Place", of: ({ position }) => position },
      { title: "Pin", of: ({ gpio, kind }) => (gpio === null ? kind : `GPIO${gpio}`) },
      { title: "Functions", of: ({ functions }) => functions.map(({ name }) => name).join(" ") },
      { title: "At power-up", isWide: true, of: ({ powerUpPull }) => powerUpPull },
      {
        title: "In use",
        of: ({ bus, reservation, reservedFor }) => bus ?? reservedFor ?? (reservation && "reserved"),
      },
    ],
    { boards: ({ node }) => [node] },
  ),
  table(listApiTokens, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "User", of: ({ userName }) => userName },
    { title: "State", of: ({ state }) => state },
    { title: "Expires", of: ({ expiresAt }) => expiresAt },
    { title: "Id", of: ({ id }) => id },
  ]),
  table(listJoinTokens, ({ items }) => items, [
    { title: "Label", of: ({ label }) => label },
    { title: "By", of: ({ createdBy }) => createdBy },
    { title: "State", of: ({ state }) => state },
    { title: "Used", of: ({ used, uses }) => `${used} of ${uses}` },
    { title: "Expires", of: ({ expiresAt }) => expiresAt },
    { title: "Id", of: ({ id }) => id },
  ]),
  table(listClientCertificates, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "User", of: ({ userName }) => userName },
    { title: "State", of: ({ state }) => state },
    { title: "Expires", of: ({ expiresAt }) => expiresAt },
    { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
  ]),
  table(listSessions, ({ items }) => items, [
    { title: "Id", of: ({ id }) => id },
    { title: "User", of: ({ userName }) => userName },
    { title: "Node", of: ({ node }) => node },
    { title: "Address", of: ({ address }) => address },
    { title: "Last used", of: ({ lastUsedAt }) => ageText(lastUsedAt) },
    { title: "Browser", of: ({ userAgent }) => userAgent },
  ]),
  ...[listCertificates, renewCertificate].map((command) =>
    table(
      command,
      ({ items }) => items,
      [
        { title: "Kind", of: ({ kind }) => kind },
        { title: "Node", of: ({ node }) => node },
        { title: "Expires", of: ({ notAfter }) => notAfter },
        { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
      ],
      {
        note: ({ waiting }) =>
          waiting.length === 0 ? null : `Waiting for an admin's password: ${waiting.join(", ")}`,
      },
    ),
  ),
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
    {
      title: "State",
      of: ({ nodes, state }) =>
        marked(
          state,
          nodes.some(({ simulated }) => simulated),
        ),
    },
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
    { title: "State", of: ({ simulated, state }) => marked(state, simulated) },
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
      more: [
        table(listBackups, ({ clusters }) => clusters, [
          { title: "Id", of: ({ id }) => id },
          { title: "Age", of: ({ madeAt }) => ageText(madeAt) },
          { title: "Trial", of: ({ trial }) => trial.state },
          { title: "Cluster", of: ({ cluster }) => cluster },
          { title: "Copies", of: ({ holders }) => holders.length },
          { title: "Problem", of: ({ trial }) => trial.problem },
        ]),
        table(listBackups, ({ targets }) => targets, [
          { title: "Target", of: ({ place }) => place },
          { title: "Node", of: ({ nodeName }) => nodeName },
          { title: "Copies", of: ({ copies }) => copies },
          { title: "Id", isWide: true, of: ({ id }) => id },
          { title: "Problem", of: ({ problem }) => problem },
        ]),
        table(listBackups, ({ lostNodes }) => lostNodes, [
          { title: "Lost node", of: ({ name }) => name },
          { title: "Model", of: ({ model }) => model },
          { title: "Reservations", of: ({ reservations }) => reservations },
        ]),
      ],
    },
  ),
  table(
    listReleases,
    ({ items }) => items,
    [
      { title: "Version", of: ({ version }) => version },
      { title: "File", of: ({ fileName }) => fileName },
      { title: "Size", of: ({ bytes }) => `${Math.round(bytes / 1_000_000)} MB` },
      { title: "Nodes", of: ({ holders }) => holders.length },
      { title: "Confirmed", of: ({ confirmed }) => (confirmed ? "yes" : "no") },
      { title: "SHA-256", isWide: true, of: ({ sha256 }) => sha256 },
    ],
    {
      more: [
        table(
          listReleases,
          ({ transfers }) => transfers.filter(({ state }) => state !== "done"),
          transferColumns,
        ),
      ],
    },
  ),
  ...[downloadRelease, importRelease].map((command) =>
    table(command, ({ transfers }) => transfers, transferColumns),
  ),
  table(
    listUpgrades,
    ({ items }) => items,
    [
      { title: "Name", of: ({ name }) => name },
      { title: "Version", of: ({ version }) => version ?? "unknown" },
      { title: "Architecture", isWide: true, of: ({ architecture }) => architecture },
      { title: "Note", of: upgradeNote },
    ],
    {
      note: ({ sharing }) =>
        sharing?.state === "failed" ? `A version was not shared: ${sharing.reason}` : null,
      more: [
        table(listUpgrades, ({ packages }) => packages, [
          { title: "Package", of: ({ version }) => version },
          { title: "Architecture", of: ({ architecture }) => architecture },
          { title: "Nodes", of: ({ holders }) => holders.length },
          { title: "Confirmed", of: ({ confirmed }) => (confirmed ? "yes" : "no") },
        ]),
      ],
    },
  ),
  table(listSystems, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "System", of: ({ operatingSystem }) => operatingSystem ?? "unknown" },
    { title: "Kernel", of: ({ kernel }) => kernel },
    { title: "Note", of: upgradeNote },
  ]),
  table(listFirewalls, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Firewall", of: ({ simulated, state }) => marked(state, simulated) },
    { title: "Further ports", of: ({ settings }) => settings?.ports.join(", ") ?? null },
    { title: "Note", of: ({ obstacle }) => obstacle },
  ]),
  ...[tryFirewall, confirmFirewall, removeFirewall].map((change) =>
    table(change, ({ items }) => items, [
      { title: "Name", of: ({ name }) => name },
      { title: "Firewall", of: ({ simulated, state }) => marked(state, simulated) },
      { title: "Problem", of: ({ problem }) => problem },
    ]),
  ),
  ...[getMeshAddress, setMeshAddress].map((command) =>
    table(
      command,
      ({ address, nodes }) => nodes.map((node) => ({ ...node, address })),
      [
        { title: "Address", of: ({ address }) => address },
        { title: "Node", of: ({ name }) => name },
        { title: "State", of: ({ simulated, state }) => marked(state, simulated) },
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

/** Only the owner knows the exact time that is left; other nodes know when the lease ends at the earliest. */
function leaseText({ expiresAt, remainingMs, ttlMs }: GpioView): string {
  if (ttlMs === null) return "never";
  const leftMs = remainingMs ?? Math.min(ttlMs, Date.parse(expiresAt ?? "") - Date.now());
  return leftMs >= 0 ? `${Math.ceil(leftMs / 1_000)}s` : "unknown";
}

function nodeState({ kind, machines = [], membership }: Node): string {
  if (kind === "manual") return "no peer";
  return machines.length > 1 ? `${membership.state} (copied card)` : membership.state;
}

function copiedCardsNote({ items }: z.infer<typeof listNodes.output>): string | null {
  const names = items.filter(({ machines = [] }) => machines.length > 1).map(({ name }) => name);
  if (names.length === 0) return null;
  return `Several machines run as ${names.join(", ")}, and drive no pins until you choose one: pictl nodes keep-machine --help`;
}

export function marked(text: string, simulated: boolean | undefined): string {
  return simulated === true ? `${text} (simulated)` : text;
}

interface UpgradedNode {
  readonly isAlive: boolean;
  readonly obstacle: string | null;
  readonly simulated?: boolean | undefined;
  readonly heldPackages?: readonly string[] | undefined;
}

function upgradeNote({ heldPackages = [], isAlive, obstacle, simulated }: UpgradedNode): string {
  const notes = [
    obstacle ?? (isAlive ? null : "offline"),
    simulated === true ? "simulated: upgrades install nothing" : null,
    heldPackages.length === 0 ? null : `on hold: ${heldPackages.join(", ")}`,
  ];
  return notes.filter((note) => note !== null).join("; ");
}

export function valueText(observed: Observed | null): string | null {
  if (observed === null) return "unknown";
  const { dutyCycle, fault, frequencyHz, level, stopped } = observed;
  if (fault !== null) return `fault: ${fault}`;
  if (stopped) return "stopped";
  if (dutyCycle === null) return level;
  return `${Math.round(dutyCycle * 1_000) / 10}%${frequencyHz === null ? "" : `,${frequencyHz}Hz`}`;
}

function measured(value: number | null | undefined, unit: string): string | null {
  return typeof value === "number" ? `${Math.round(value)} ${unit}` : null;
}

function ratio(used: number | null | undefined, total: number | null | undefined): string | null {
  return typeof used === "number" && total ? share(used / total) : null;
}

function share(fraction: number | null | undefined): string | null {
  return typeof fraction === "number" ? measured(fraction * 100, "%") : null;
}

/** @param rows undefined for an answer that is shown as YAML */
function table<Output extends z.ZodType, Row>(
  { name }: ProcedureDefinition<z.ZodObject, Output>,
  rows: ((output: z.infer<Output>) => readonly Row[]) | undefined,
  columns: readonly Column<Row>[],
  options: {
    readonly boards?: (output: z.infer<Output>) => readonly string[];
    readonly note?: (output: z.infer<Output>) => string | null;
    readonly more?: readonly (readonly [string, Table])[];
  } = {},
): readonly [string, Table] {
  return [
    name,
    {
      rows: (output) => rows?.(output as z.infer<Output>),
      columns,
      boards: (output) => options.boards?.(output as z.infer<Output>) ?? [],
      note: (output) => options.note?.(output as z.infer<Output>) ?? null,
      more: options.more?.map(([, each]) => each) ?? [],
    },
  ];
}
