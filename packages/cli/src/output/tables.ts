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
import { listClusterPins } from "@pi-controller/kubernetes/contract";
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
import { listEvents, listNodes } from "@pi-controller/nodes/contract";
import { listOperations } from "@pi-controller/operations/contract";
import { listSystems, listUpgrades } from "@pi-controller/upgrades/contract";
import type * as z from "zod";
import { accessTables } from "./access-tables.ts";
import { ageText, dataText, marked } from "./cells.ts";
import { pinTables } from "./pin-tables.ts";
import type { Column } from "./table.ts";
import { type Table, table } from "./table-definition.ts";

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
  ...accessTables,
  ...pinTables,
  table(
    listNodes,
    ({ items }) => items,
    [
      { title: "Name", of: ({ name }) => name },
      { title: "Display name", isOptional: true, of: ({ displayName }) => displayName },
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
      note: backupsNote,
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
          {
            title: "Copies",
            of: ({ copies, problem }) => (problem === null ? copies : `${copies} when last seen`),
          },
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
  table(
    listOperations,
    ({ items }) => items,
    [
      { title: "Id", of: ({ id }) => id },
      { title: "State", of: ({ state }) => state },
      { title: "Progress", of: ({ progress }) => `${Math.floor(progress * 100)} %` },
      { title: "By", of: ({ by }) => by },
      { title: "Age", of: ({ createdAt }) => ageText(createdAt) },
      { title: "What", of: ({ title }) => title },
    ],
    { boards: ({ items }) => items.flatMap(({ steps }) => steps.flatMap(({ node }) => node ?? [])) },
  ),
]);

function backupsNote({ problem, targets }: z.infer<typeof listBackups.output>): string | null {
  const failing = targets.filter((target) => target.problem !== null).length;
  const notes = [problem, failing > 1 ? `(${failing} targets have a problem: see above)` : null];
  return notes.filter((note) => note !== null).join(" ") || null;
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

function measured(value: number | null | undefined, unit: string): string | null {
  return typeof value === "number" ? `${Math.round(value)} ${unit}` : null;
}

function ratio(used: number | null | undefined, total: number | null | undefined): string | null {
  return typeof used === "number" && total ? share(used / total) : null;
}

function share(fraction: number | null | undefined): string | null {
  return typeof fraction === "number" ? measured(fraction * 100, "%") : null;
}
