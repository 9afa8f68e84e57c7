import { type Column, type CommandOptions, command, type FeatureCli, table } from "@pi-controller/cli-kit";
import { unknownOverlayText } from "@pi-controller/hardware/schemas";
import { formatDiskBytes } from "@pi-controller/schema";
import type * as z from "zod";
import { hasFailedCheck } from "../contract/doctor-report.ts";
import {
  blinkNode,
  type Check,
  diagnoseNode,
  headerInterfaces,
  listOwnCertificates,
  listPeripherals,
  type NodeBootLevels,
  type Peripherals,
  protectNode,
  restartNode,
  setBootLevels,
  setInterface,
  showBootLevels,
  showInterfaces,
  showProtection,
  testPins,
} from "../contract/index.ts";
import { doctorCommand } from "./doctor.ts";

type CheckResults = z.infer<typeof testPins.output>;

const checkColumns: readonly Column<Check>[] = [
  { title: "Check", of: ({ name }) => name },
  { title: "Result", of: ({ status }) => status },
  { title: "Details", of: ({ detail }) => detail },
];

const checkReport: Omit<CommandOptions<unknown, CheckResults, Check>, "call" | "waitFor"> = {
  rows: ({ checks }) => checks,
  columns: checkColumns,
  note: checksNote,
  problems: ({ checks }) => (hasFailedCheck(checks) ? ["A check failed"] : []),
};

const peripheralTables = [
  table(
    ({ disks }: Peripherals) => disks,
    [
      { title: "Disk", of: ({ path }) => path },
      { title: "Model", of: ({ model }) => model },
      { title: "Size", of: ({ sizeBytes }) => formatDiskBytes(sizeBytes) },
      {
        title: "Mounted at",
        of: ({ volumes }) => volumes.flatMap(({ mountPoint }) => mountPoint || []).join(", "),
      },
    ],
  ),
  table(
    ({ wifi }: Peripherals) => wifi,
    [
      { title: "Wi-Fi", of: (adapter) => adapter.interface },
      { title: "Network", of: ({ network }) => network },
      { title: "Signal", of: ({ signalDbm }) => signalDbm && `${signalDbm} dBm` },
    ],
  ),
  table(
    ({ deviceFiles }: Peripherals) => deviceFiles,
    [
      { title: "Device file", of: ({ path }) => path },
      { title: "Type", of: ({ type }) => type },
      { title: "Name", of: ({ name }) => name },
    ],
  ),
];

export const cli: FeatureCli = {
  hidden: ["nodes doctor"],
  customCommands: {
    doctor: doctorCommand,
  },
  commands: [
    command(blinkNode, {
      example: "kitchen --duration 2m",
      async text({ isBlinking, simulated }) {
        if (!isBlinking) return "Its LED is not blinking.\n";
        return simulated
          ? "This board is simulated, so no real LED blinks.\n"
          : "Its LED is blinking quickly.\n";
      },
    }),
    command(diagnoseNode, checkReport),
    command(testPins, { ...checkReport, example: "kitchen GPIO23 GPIO24" }),
    command(listPeripherals, {
      rows: ({ usb }) => usb,
      columns: [
        { title: "USB device", of: ({ name }) => name },
        { title: "Vendor", of: ({ vendor }) => vendor },
        { title: "Id", of: ({ id }) => id },
        { title: "Type", of: ({ type }) => type },
      ],
      emptyText: "No USB devices",
      moreTables: peripheralTables,
      note: ({ warnings }) => warnings.join(". ") || null,
    }),
    command(listOwnCertificates, {
      rows: ({ items }) => items,
      columns: [
        { title: "File", of: ({ certFile }) => certFile },
        { title: "Names", of: ({ served }) => served?.names.join(", ") },
        { title: "State", of: ({ state }) => state },
        { title: "Expires", of: ({ served }) => served?.notAfter },
        { title: "Issuer", isWide: true, of: ({ served }) => served?.issuer },
        { title: "Fingerprint", isWide: true, of: ({ served }) => served?.fingerprint },
      ],
      emptyText: "This node has no certificates of your own: see the setting tls-cert",
      note: certificatesNote,
    }),
    command([showInterfaces, setInterface], {
      rows: ({ items }) => items,
      columns: [
        { title: "Interface", of: ({ name }) => name },
        { title: "Now", of: ({ active, forSensors }) => stateText(active, forSensors) },
        {
          title: "After a restart",
          of: ({ afterRestart, forSensors }) => stateText(afterRestart, forSensors),
        },
        {
          title: "Default pins",
          of: ({ name }) =>
            (name in headerInterfaces ? headerInterfaces[name].pins : [])
              .map((pin) => `GPIO${pin}`)
              .join(" "),
        },
      ],
      note: interfacesNote,
    }),
    command(showInterfaces, { name: "nodes list-interfaces" }),
    command([showBootLevels, setBootLevels], {
      rows: ({ items }) => items,
      columns: [
        { title: "Pin", of: ({ gpio }) => `GPIO${gpio}` },
        { title: "Safe level", of: ({ safeLevel }) => safeLevel ?? "no device" },
        { title: "At boot", of: ({ bootLevel }) => bootLevel ?? "not driven" },
      ],
      emptyText: "No device has an output on this node's header",
      note: bootLevelsNote,
      problems: ({ problem }) => (problem === undefined ? [] : [problem]),
    }),
    command(setBootLevels, { example: "kitchen yes" }),
    command(showProtection, { name: "nodes read-only" }),
    command(protectNode, { name: "nodes set-read-only", example: "kitchen yes" }),
    command(restartNode, { emptyText: "The node is restarting" }),
  ],
};

function stateText(isOn: boolean, forSensors = false): string {
  if (forSensors) return "on, for sensors";
  return isOn ? "on" : "off";
}

/** Printed below the table, so that a command is not truncated to the width of a column. */
function checksNote({ checks, simulated }: CheckResults): string | null {
  const fixes = checks.flatMap(({ fix, name }) => (fix === undefined ? [] : [`${name}: ${fix}`]));
  return [...(simulated ? ["This board is simulated."] : []), ...fixes].join("  ") || null;
}

function certificatesNote({ items }: z.infer<typeof listOwnCertificates.output>): string | null {
  const problems = items.flatMap(({ certFile, problem }) =>
    problem === null ? [] : [`${certFile}: ${problem.message} ${problem.fix}`],
  );
  return problems.join("  ") || null;
}

function bootLevelsNote({ obstacle, simulated }: NodeBootLevels): string {
  if (obstacle !== undefined) return `This node has no boot levels. ${obstacle}`;
  return `Boot levels follow this node's devices.${simulated ? " This board is simulated." : ""}`;
}

function interfacesNote({
  items,
  restartNeeded,
  simulated,
  unknownOverlays = [],
}: z.infer<typeof showInterfaces.output>): string | null {
  if (items.length === 0) return "This machine has no config.txt, so it has no interfaces to turn on or off";
  const notes = [
    ...(simulated ? ["Simulated: these switches do not change the board's buses."] : []),
    ...unknownOverlays.map(unknownOverlayText),
    ...(restartNeeded ? ["Restart the node to apply the change: pictl nodes restart NODE"] : []),
  ];
  return notes.join(" ") || null;
}
