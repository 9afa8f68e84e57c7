// A change of a device needs the rights to do by hand whatever it starts, ends or gets around. These functions are pure, so
// that the user's node, the device's node and pictl all apply the same rule.
import { isDeepStrictEqual } from "node:util";
import { type DeviceUse, devicesInFormula, formulasInText } from "@pi-controller/device-model";
import type { Access, NodeId } from "@pi-controller/schema";
import {
  type DeviceSettings,
  isOutput,
  lifting,
  operating,
  pinSettings,
  protectedOutputsOf,
  resetting,
  type SettingName,
  seeing,
  sidesOf,
  USING_BROKER,
  wiringOfClass,
} from "./contract/index.ts";
import { tripsAtLimit } from "./kinds/trips.ts";
import type { Original } from "./records.ts";

export interface PlacedDevice extends Original {
  readonly name: string;
  readonly node: NodeId;
  readonly settings: DeviceSettings;
}

/** A new device has no `before`, and a deleted one has no `after`. */
export interface DeviceEdit {
  readonly before?: PlacedDevice | undefined;
  readonly after?: PlacedDevice | undefined;
  /** It sets a counter, which need not change a setting. */
  readonly setsCount?: boolean;
}

/** The lists are made on demand, because most edits need neither. */
export interface Surroundings {
  readonly devices: () => readonly PlacedDevice[];
  readonly rules: () => readonly DeviceUse[];
  readonly nameOf?: (id: string) => string;
}

export interface Effect {
  /** Completes "The change affects". */
  readonly label: string;
  readonly rights: readonly Access[];
}

/** Its label still lacks the name of this device. */
interface Finding extends Effect {
  readonly device?: string;
}

/** Settings that only decide when a device switches. Rules and blocks work whatever these are; any other setting may break them. */
const TUNING: readonly SettingName[] = [
  "afterMaxOn",
  "afterRestart",
  "deadBand",
  "deadTimeMs",
  "hysteresis",
  "interlock",
  "maxOnSeconds",
  "minOffSeconds",
  "minOnSeconds",
  "minRise",
  "onStale",
  "overrideSeconds",
  "powerMilliwatts",
  "riseWithinSeconds",
  "schedule",
  "target",
];
/** On MQTT, these decide which topics and fields a device uses. */
const ADDRESS: readonly SettingName[] = ["mqtt", "kind", "paths"];
const PINS: readonly SettingName[] = [...pinSettings, "address", "bus", "chipSelect", "expander", "serial"];

/** Everything that adding, editing, moving or deleting a device affects. A change of labels affects nothing. */
export function effectsOf(edit: DeviceEdit, surroundings: Surroundings): Effect[] {
  const { after, before } = edit;
  const versions = [before, after].filter((each) => each !== undefined);
  const changed = changedSettings(edit);
  const isRewired = before?.node !== after?.node || changed.some((setting) => !TUNING.includes(setting));
  if (versions[0] === undefined || (changed.length === 0 && !isRewired)) return [];
  return [
    ...ownEffects(edit, changed),
    ...versions.flatMap(thermostatUse),
    ...versions.flatMap(formulaEffect),
    ...versions.flatMap(textEffect),
    ...versions.flatMap((each) => interlockEffect(each, surroundings)),
    ...(before === undefined ? [] : tripEffect(before)),
    ...(isRewired ? dependentsOf(versions[0], surroundings) : []),
  ].map(({ device, ...effect }: Finding) =>
    device === undefined
      ? effect
      : { ...effect, label: `${effect.label} ${surroundings.nameOf?.(device) ?? device}` },
  );
}

function changedSettings({ after, before, setsCount }: DeviceEdit): SettingName[] {
  const old = before && behaviourOf(before);
  const next = after && behaviourOf({ ...after, tripsByDefault: before?.tripsByDefault });
  const names = Object.keys({ ...old, ...next }) as SettingName[];
  const changed = names.filter((name) => !isDeepStrictEqual(old?.[name], next?.[name]));
  return setsCount === true ? [...changed, "startCount"] : changed;
}

/** The settings without labels. A class counts only through the settings that it implies. */
function behaviourOf(device: PlacedDevice): Partial<Record<SettingName, unknown>> {
  const {
    channels = {},
    class: _class,
    confirm: _confirm,
    displayName: _name,
    room: _room,
    ...others
  } = device.settings;
  // A sensor with a source gets its channels from its settings.
  const defined = Object.entries(channels).map(([name, { decimals, type, unit }]) => [
    name,
    decimals,
    type,
    unit,
  ]);
  return {
    ...others,
    ...wiringOfClass(device.settings),
    ...((others.source ?? others.formula ?? others.mqtt) !== undefined && {
      channels: defined,
      class: device.settings.class,
    }),
    afterMaxOn: tripsAtLimit(device),
  };
}

function ownEffects({ after, before }: DeviceEdit, changed: readonly SettingName[]): Finding[] {
  if (after === undefined) return [];
  const { afterRestart, kind } = after.settings;
  const isOperable = isOutput(kind) || kind === "cover" || kind === "number";
  const effects: Finding[] = [];
  if (before === undefined ? afterRestart === "on" : isOperable)
    effects.push({ label: "the state of", device: after.name, rights: [operating(after.name)] });
  if (before !== undefined && changed.some((setting) => PINS.includes(setting)))
    effects.push({ label: "other hardware", rights: [{ verb: "create", resource: "devices" }] });
  const isReaddressed = before?.node !== after.node || changed.some((setting) => ADDRESS.includes(setting));
  if (after.settings.mqtt !== undefined && isReaddressed)
    effects.push({ label: "the MQTT broker", rights: USING_BROKER });
  return effects;
}

function thermostatUse({ name, settings }: PlacedDevice): Finding[] {
  const { sensor } = settings;
  const outputs = sidesOf(settings).map(({ output }) => output);
  if (outputs.length === 0 || sensor === undefined) return [];
  return [
    {
      label: "the thermostat",
      device: name,
      rights: [seeing(sensor), ...outputs.map(operating)],
    },
  ];
}

/** A formula's value gives its inputs away. */
function formulaEffect({ name, settings: { formula } }: PlacedDevice): Finding[] {
  return formula === undefined
    ? []
    : [{ label: "the formula of", device: name, rights: devicesInFormula(formula).map(seeing) }];
}

/** So does a display. */
function textEffect({ name, settings: { text } }: PlacedDevice): Finding[] {
  const inputs = formulasInText(text).flatMap((formula) => devicesInFormula(formula));
  return inputs.length === 0 ? [] : [{ label: "the text of", device: name, rights: inputs.map(seeing) }];
}

/** A member switches the others off, and one that leaves can be on together with them. */
function interlockEffect(
  { name, node, settings: { interlock } }: PlacedDevice,
  { devices }: Surroundings,
): Finding[] {
  if (interlock === undefined) return [];
  const partners = devices().filter(
    (each) => each.node === node && each.name !== name && each.settings.interlock === interlock,
  );
  return [{ label: `the interlock ${interlock}`, rights: partners.map((each) => operating(each.name)) }];
}

/** Any edit counts, because it can restart the time after which the output trips. */
function tripEffect(device: PlacedDevice): Finding[] {
  const { riseWithinSeconds } = device.settings;
  const canTrip =
    device.protection?.trip !== undefined || tripsAtLimit(device) || riseWithinSeconds !== undefined;
  const outputs = canTrip ? protectedOutputsOf(device.name, device.settings) : [];
  return outputs.map((output) => ({ label: "the trip of", device: output, rights: [resetting(output)] }));
}

/** Rules, formulas and thermostats refer to a device by name, so they also depend on a new device that takes that name. */
function dependentsOf({ name, protection }: PlacedDevice, { devices, rules }: Surroundings): Finding[] {
  const readers = readersOf(name, devices());
  const read = [name, ...readers.map((each) => each.name)];
  const isBlockable = (protection?.rules.length ?? 0) > 0;
  return [
    ...readers.flatMap((each) => [...formulaEffect(each), ...thermostatUse(each), ...tripEffect(each)]),
    ...rules().filter(
      ({ inputs, outputs }) => outputs.includes(name) || inputs.some((each) => read.includes(each)),
    ),
    ...(isBlockable ? [{ label: "the blocks of", device: name, rights: [lifting(name)] }] : []),
  ];
}

/** The formulas and thermostats that pass a device's values on, directly or through each other. */
function readersOf(name: string, devices: readonly PlacedDevice[]): PlacedDevice[] {
  const inputs = devices.map(({ settings }) => [
    ...devicesInFormula(settings.formula),
    settings.sensor,
    ...sidesOf(settings).map(({ output }) => output),
  ]);
  const read = new Set([name]);
  for (const input of read) {
    for (const [index, device] of devices.entries())
      if (inputs[index]?.includes(input)) read.add(device.name);
  }
  return devices.filter((each) => each.name !== name && read.has(each.name));
}
