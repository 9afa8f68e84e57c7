import { ageText, type Column, clockText, command, type FeatureCli, plainText } from "@pi-controller/cli-kit";
import { awaitsBlocks, type DeviceState } from "@pi-controller/device-model";
import { zonedTimeText } from "@pi-controller/runtime";
import { savePending, uncheckedPending } from "@pi-controller/schema/save-pending";
import {
  cancelDeviceChange,
  createDevice,
  createReportUrl,
  type Device,
  deleteDevice,
  describeActor,
  describeCover,
  describeLastKnown,
  describePending,
  describeReason,
  describeState,
  describeToday,
  discoverDevices,
  type FoundDevice,
  getDevice,
  getReportUrl,
  liftBlocks,
  listDevices,
  pendingOn,
  pinSettings,
  renameDevice,
  reportValues,
  resetDevice,
  revokeReportUrl,
  saveBatch,
  setDevice,
  updateDevice,
  watchDevices,
} from "../contract/index.ts";
import { describeAddress, timerWarningOf } from "../mqtt/address.ts";
import { deletionPlan, updatePlan } from "./plans.ts";

const NOT_PENDING = { "allow-pending": "Fail if its node is down, instead of leaving the change pending" };

const columns: readonly Column<Device>[] = [
  { title: "Name", of: ({ name }) => name },
  {
    title: "Kind",
    of: ({ kind, settings }) =>
      settings.virtual === true
        ? "virtual switch"
        : (settings.chip ?? (settings.source ? `${settings.source} ${kind}` : kind)),
  },
  { title: "Class", of: (device) => device.class, isOptional: true },
  { title: "Room", of: ({ room }) => room, isOptional: true },
  { title: "Node", of: ({ nodeName }) => nodeName },
  { title: "State", of: describeState },
  {
    title: "Last known",
    of: (device) =>
      device.state.lastKnown && `${describeLastKnown(device)}, ${ageText(device.state.lastKnown.at)} ago`,
    isOptional: true,
  },
  {
    title: "Pending",
    of: ({ pending }) =>
      pending &&
      `${pending.change}${pending.state === "failed" ? " failed" : ""}, for ${ageText(pending.since)}`,
    isOptional: true,
  },
  { title: "Today", of: describeToday, isOptional: true },
  { title: "Age", of: ({ state }) => state.at && ageText(state.at) },
  {
    title: "Changed by",
    of: ({ state }) => state.changedBy && describeActor(state.changedBy),
    isOptional: true,
  },
  { title: "Off at", of: ({ state }) => (state.thermostat ? undefined : state.until), isOptional: true },
  {
    title: "GPIO",
    of: pinsOf,
    isWide: true,
  },
  {
    title: "MQTT",
    of: ({ settings }) => settings.mqtt && describeAddress(settings.mqtt),
    isWide: true,
    isOptional: true,
  },
  { title: "Display name", of: ({ displayName }) => displayName, isWide: true },
  { title: "Problem", of: problemOf, isOptional: true },
  {
    title: "Reason",
    of: ({ state }, timeZone) => reasonsOf(state, timeZone),
    isOptional: true,
  },
  { title: "Mode", of: ({ state }) => state.thermostat?.mode, isOptional: true },
  { title: "Rule", of: ({ definedByRule }) => definedByRule, isOptional: true },
  { title: "Alarm", of: ({ alarms }) => alarms?.map(({ title }) => title).join("; "), isOptional: true },
  { title: "Interlock", of: ({ settings }) => settings.interlock, isWide: true },
];

export const cli: FeatureCli = {
  hidden: ["devices save-batch"],
  commands: [
    command(listDevices, {
      rows: ({ items }) => items,
      columns,
      hasTimes: ({ items }) => items.some(({ state }) => hasTimes(state)),
      note: ({ unlisted = [] }) => unlisted.flatMap(pendingLines).join("\n") || null,
      example: "--room Garden",
    }),
    command([createDevice, updateDevice, renameDevice], {
      rows: (device) => [device],
      columns,
      hasTimes: ({ state }) => hasTimes(state),
      note: (device) => [safetyNote(device) ?? [], warningLines(device)].flat().join("\n") || null,
    }),
    command([createDevice, updateDevice], { pending: async (_client, { output }) => pendingLines(output) }),
    command(createDevice, {
      negatedFlags: NOT_PENDING,
      call: (client, input) => savePending((field) => client.call(createDevice, { ...field, ...input })),
    }),
    command(updateDevice, {
      negatedFlags: NOT_PENDING,
      call: (client, input) => savePending((field) => client.call(updateDevice, { ...field, ...input })),
    }),
    command(renameDevice, {
      example: "pump garden-pump",
      negatedFlags: { "allow-pending": "Has no effect" },
    }),
    command(saveBatch, {
      example: "devices.update,input=name=pump",
      problems: ({ results }) =>
        results.flatMap(({ error }, index) =>
          error === undefined ? [] : [`Save ${index + 1}: ${error.detail}`],
        ),
    }),
    command(cancelDeviceChange, {
      example: "pump",
      text: async () => "Cancelled\n",
      note: (output) => warningLines(output).join("\n") || null,
    }),
    command(getDevice, {
      example: "pump",
      hasTimes: ({ state }) => hasTimes(state),
      note: (device, timeZone) =>
        reasonNote(device.state.thermostat?.activity ?? describeState(device), device.state, timeZone),
    }),
    command(createDevice, { example: "pump kitchen switch --gpio 17 --room Garden --max-on 10m" }),
    command(updateDevice, { example: "pump --after-restart last --unset maxOnSeconds", plan: updatePlan }),
    command(discoverDevices, {
      text: async ({ items }) => foundText(items),
    }),
    command(deleteDevice, { example: "pump", plan: deletionPlan }),
    command([setDevice, resetDevice, liftBlocks], {
      text: async (state) => `${stateText(state)}\n`,
      hasTimes,
    }),
    command([setDevice, liftBlocks], { note: stateNote }),
    command([setDevice, resetDevice, liftBlocks], {
      problems: ({ problem, status }) => (status === "failed" ? [`The device has failed: ${problem}`] : []),
    }),
    command(createDevice, {
      problems: ({ name, state }) =>
        state.status === "failed" ? [`${name} is saved, but does not work: ${state.problem}`] : [],
    }),
    command(setDevice, { example: "pump on --for 5m" }),
    command(resetDevice, {
      example: "heater",
      note: (state, timeZone) =>
        [stateNote(state, timeZone), state.warning && `Warning: ${state.warning}`]
          .filter(Boolean)
          .join("\n") || null,
    }),
    command(liftBlocks, { example: "pump --for 5m" }),
    command(reportValues, {
      example: "solar power=350 energy=1204.5",
      note: ({ warning }) => (warning === undefined ? null : `Warning: ${warning}`),
      text: async ({ values }) =>
        `${Object.entries(values)
          .map((entry) => entry.join("="))
          .join(" ")}\n`,
    }),
    command(createReportUrl, {
      example: "pond",
      text: async ({ url }) => `${url}\n`,
      note: () => "It is shown only once. Anyone who has it can report values to this sensor.",
    }),
    command(getReportUrl, { example: "pond" }),
    command(revokeReportUrl, {
      example: "pond",
      negatedFlags: NOT_PENDING,
      call: (client, input) => savePending((field) => client.call(revokeReportUrl, { ...field, ...input })),
      pending: (client, { input }) =>
        client
          .call(getReportUrl, { name: (input as { readonly name: string }).name })
          .then(
            ({ pendingRevocation }) =>
              pendingRevocation
                ? [`The revocation is pending until ${pendingRevocation.nodeName} is back.`]
                : [],
            uncheckedPending,
          ),
    }),
    command(watchDevices, { example: "--room Garden" }),
  ],
  catalogs: {
    device: {
      sample: "pump",
      list: async (client) => (await client.call(listDevices, {})).items.map(({ name }) => ({ id: name })),
    },
  },
  references: { "devices name": "device", "devices.create name": null, "devices.cancel name": null },
};

/** Such as `17`, `5,6` or `mcp23017:3`. */
function pinsOf({ settings }: Device): number | string | undefined {
  const pins = pinSettings.flatMap((name) => settings[name] ?? []);
  const text = pins.length > 1 ? pins.join(",") : pins[0];
  return settings.expander === undefined ? text : `${settings.expander}:${text}`;
}

/** Lines for the `devices` of a home file. */
function foundText(items: readonly FoundDevice[]): string {
  const names = new Set(items.map(({ usedBy }) => usedBy));
  const lines = items.flatMap(({ description, settings, usedBy }) => {
    const { displayName = "", kind } = settings;
    if (usedBy !== undefined) return `# ${displayName} is already the ${kind} ${usedBy}`;
    const words = displayName.normalize("NFD").replaceAll(/\p{M}/gu, "").toLowerCase().slice(0, 50);
    const stem = words.match(/[a-z\d]+/g)?.join("-") ?? kind;
    let name = stem;
    for (let count = 2; names.has(name); count++) name = `${stem}-${count}`;
    names.add(name);
    return [`# ${description}`, `- ${JSON.stringify({ name, ...settings })}`];
  });
  return lines.map((line) => `${plainText(line)}\n`).join("") || "No devices were found\n";
}

function pendingLines({ name, nodeName, pending }: Pick<Device, "name" | "nodeName" | "pending">): string[] {
  if (pending === undefined) return [];
  const text = describePending(pending, nodeName, `${ageText(pending.since)} ago`);
  return [
    `Device ${name}: ${text}${pending.change === "move" ? "" : ` To undo it: pictl devices cancel ${name}`}`,
  ];
}

function warningLines({ warnings = [] }: Pick<Device, "warnings">): string[] {
  return warnings.map((warning) => `Warning: ${warning}`);
}

function safetyNote({ bootWarning, settings }: Device): string | null {
  const noTimer = timerWarningOf(settings);
  if (noTimer !== undefined) return `Warning: ${noTimer}`;
  if (bootWarning === undefined) return null;
  return `Warning: ${bootWarning}`;
}

function problemOf({ duplicates, state }: Device): string | undefined {
  const trip = state.protection?.trip;
  const tripText =
    trip && (awaitsBlocks(trip) ? "It waits until its blocks are back" : "Tripped: it needs a reset");
  return duplicates === undefined
    ? (state.problem ?? tripText ?? state.warning)
    : `The name is also used on ${duplicates.join(", ")}`;
}

/** Such as `on until 2026-05-01T10:00:00.000Z`, `switching on at 2026-05-01T10:00:00.000Z` or `level 40`. */
function stateText(state: DeviceState): string {
  const text = valueText(state);
  const pending = pendingOn(state);
  if (pending !== undefined) return plainText(`${text} at ${pending.at}`);
  return plainText(state.until === undefined ? text : `${text} until ${state.until}`);
}

function valueText(state: DeviceState): string {
  if (pendingOn(state) !== undefined) return "switching on";
  if (state.cover !== undefined) return describeCover(state);
  if (state.thermostat !== undefined) {
    const { activity, mode } = state.thermostat;
    return activity === "off" ? "off" : `target ${state.values["target"]} (${mode})`;
  }
  const [channel = "", value] = Object.entries(state.values)[0] ?? [];
  if (value === undefined) return "no value";
  return channel === "on" ? (value === 1 ? "on" : "off") : `${channel} ${value}`;
}

/** Such as `Off: set by ann until 14:30:00; thermostat frost-guard wants it on`. */
function stateNote(state: DeviceState, timeZone?: string): string | null {
  return reasonNote(state.thermostat?.activity ?? valueText(state), state, timeZone);
}

function reasonNote(value: string, state: DeviceState, timeZone: string | undefined): string | null {
  const reasons = reasonsOf(state, timeZone);
  return reasons === undefined ? null : `${value.charAt(0).toUpperCase()}${value.slice(1)}: ${reasons}`;
}

/** The reason for its value, and the blocks that are lifted. */
function reasonsOf({ protection, reason }: DeviceState, timeZone: string | undefined): string | undefined {
  const formatTime = clockIn(timeZone);
  const lifts = (protection?.blocks ?? []).flatMap(({ lifted, rule }) =>
    lifted === undefined
      ? []
      : `${lifted.by} has lifted the block of rule ${rule} until ${formatTime(lifted.until)}`,
  );
  return (
    [...(reason === undefined ? [] : [describeReason(reason, formatTime)]), ...lifts].join("; ") || undefined
  );
}

function hasTimes({ protection, reason }: DeviceState): boolean {
  return (
    reason?.until !== undefined || protection?.blocks.some(({ lifted }) => lifted !== undefined) === true
  );
}

/** Formats times in the mesh's zone, or else in this computer's. */
function clockIn(timeZone: string | undefined): (timestamp: string) => string {
  return (timestamp) => (timeZone === undefined ? clockText(timestamp) : zonedTimeText(timestamp, timeZone));
}
