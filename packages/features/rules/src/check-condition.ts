// The checks of a condition that its schema cannot make.
import {
  type Channel,
  channelOf,
  type DeviceDirectory,
  type DeviceInfo,
  isDeviceName,
  meansOn,
  nameOf,
  stateWordsOf,
} from "@pi-controller/device-model";
import type { FieldProblem } from "@pi-controller/schema";
import {
  type Condition,
  type ConditionPart,
  comparesMode,
  conditionOf,
  followsSun,
  isWindow,
  MAX_CONDITION_PARTS,
  MAX_SUN_OFFSET_MINUTES,
  parseDayTime,
  partsOf,
  type RuleSpec,
  triggerField,
  triggersOf,
} from "./contract/index.ts";
import { describeChoices } from "./describe-condition.ts";

/** `pictl` checks a home file by its names, so it has no `nameOf`. */
export type Devices = Pick<DeviceDirectory, "get" | "list"> & Partial<Pick<DeviceDirectory, "nameOf">>;
export type Problems = Generator<FieldProblem, void>;

const MODE_WORDS = ["on", "off", "manual", "auto"];
const DEVICE_FIELDS = ["channel", "is", "above", "below", "hysteresis"] as const;

/** The mistakes that do not depend on any device. */
export function* conditionFormProblems(root: ConditionPart | undefined): Problems {
  const parts = partsOf(root);
  if (root !== undefined && parts.length > MAX_CONDITION_PARTS) {
    yield {
      field: root.field,
      message: `must have at most ${MAX_CONDITION_PARTS} parts, counting each all, any and not`,
    };
    return;
  }
  for (const { condition, field } of parts) {
    const forms = formsOf(condition);
    if (forms.length === 0)
      yield { field, message: "needs one of device, after, before, days, months, all, any or not" };
    else if (forms.length > 1)
      yield { field, message: `cannot combine ${forms.join(" with ")}; list them under all` };
    else if (forms[0] === "a device") yield* comparisonProblems(condition, field);
    else yield* windowProblems(condition, field);
  }
}

function formsOf(condition: Condition): string[] {
  const hasDevice = (["device", ...DEVICE_FIELDS] as const).some((key) => condition[key] !== undefined);
  return [
    ...(["all", "any", "not"] as const).filter((key) => condition[key] !== undefined),
    ...(hasDevice ? ["a device"] : []),
    ...(isWindow(condition) ? ["a time window"] : []),
  ];
}

function* comparisonProblems({ above, below, device, hysteresis, is }: Condition, field: string): Problems {
  const hasThreshold = (above ?? below) !== undefined;
  if (device === undefined) yield { field: `${field}.device`, message: "is required" };
  if (is === undefined && !hasThreshold) yield { field, message: "needs is, above or below" };
  if (is !== undefined && (hasThreshold || hysteresis !== undefined))
    yield { field: `${field}.is`, message: "cannot be combined with above, below or hysteresis" };
  if (typeof above === "number" && typeof below === "number" && above >= below)
    yield {
      field: `${field}.below`,
      message: `must be more than ${above}; use any for a reading outside a range`,
    };
}

function* windowProblems({ after, before }: Condition, field: string): Problems {
  yield* offsetProblems(after, `${field}.after`);
  yield* offsetProblems(before, `${field}.before`);
  if (after === undefined || before === undefined) return;
  const [start, end] = [parseDayTime(after), parseDayTime(before)];
  if (after === before) yield { field: `${field}.before`, message: "must differ from after" };
  else if (followsSun(after) && start.from === end.from && end.minutes <= start.minutes)
    yield { field: `${field}.before`, message: `must be later than ${after}` };
}

export function* offsetProblems(time: string | undefined, field: string): Problems {
  if (time !== undefined && followsSun(time) && Math.abs(parseDayTime(time).minutes) > MAX_SUN_OFFSET_MINUTES)
    yield {
      field,
      message: `must be within ${MAX_SUN_OFFSET_MINUTES / 60} hours of ${parseDayTime(time).from}`,
    };
}

/** Mismatches between a condition and its devices. */
export function* conditionDeviceProblems(devices: Devices, root: ConditionPart | undefined): Problems {
  for (const { condition, field } of partsOf(root)) {
    if (condition.device === undefined) continue;
    const device = devices.get(condition.device);
    yield* withDevice(devices, condition.device, `${field}.device`);
    yield* channelProblems(device, condition.channel, `${field}.channel`);
    const channel = channelOf(device, condition.channel, "trigger");
    if (device === undefined || channel === undefined) continue;
    if (comparesMode(condition, device)) {
      if (!MODE_WORDS.includes(condition.is ?? ""))
        yield { field: `${field}.is`, message: `must be ${describeChoices(MODE_WORDS)}` };
    } else if (
      condition.is !== undefined &&
      channel.type !== "binary" &&
      ["sensor", "counter", "number", "thermostat"].includes(device.kind)
    )
      yield {
        field: `${field}.is`,
        message: `${nameOf(device)} is a ${device.kind}, which needs above or below`,
      };
    else yield* wordProblems(device, condition.channel, condition.is, `${field}.is`);
    for (const side of ["above", "below"] as const) {
      const limit = condition[side];
      if (limit !== undefined && channel.type === "binary")
        yield { field: `${field}.${side}`, message: `${nameOf(device)} has only two states, so use is` };
      else if (typeof limit === "string" && isDeviceName(limit))
        yield* numberProblems(devices, limit, channel.unit, `${field}.${side}`);
    }
  }
}

export function* wordProblems(
  device: DeviceInfo | undefined,
  channelName: string | undefined,
  word: string | undefined,
  field: string,
): Problems {
  const channel = channelOf(device, channelName, "trigger");
  if (word === undefined || channel === undefined || meansOn(word, channel) !== undefined) return;
  yield { field, message: `must be ${describeChoices(wordsOf(channel))}` };
}

/** A running rule keeps the words of a contact's earlier class. A new one must not say `open` of a motion sensor. */
export function* otherClassProblems(devices: Devices, spec: RuleSpec): Problems {
  const uses = partsOf(conditionOf(spec)).map(({ condition, field }) => ({
    ...condition,
    field: `${field}.is`,
  }));
  for (const [index, when] of triggersOf(spec).entries())
    if (when.type === "change")
      uses.push({ device: when.device, is: when.to, field: `${triggerField(index)}.to` });
  for (const { channel: name, device = "", field, is = "on" } of uses) {
    const channel = channelOf(devices.get(device), name, "trigger");
    if (channel?.name === "closed" && meansOn(is, channel) !== undefined && !wordsOf(channel).includes(is))
      yield { field, message: `must be ${describeChoices(wordsOf(channel))}` };
  }
}

function wordsOf(channel: Channel): string[] {
  return [...new Set(["on", "off", ...stateWordsOf(channel)])];
}

/** Checks a device that stands for a number. @param unit of the quantity that it is compared with or copied to */
export function* numberProblems(devices: Devices, id: string, unit: string, field: string): Problems {
  yield* withDevice(devices, id, field, ({ channels: [channel], kind, renamedTo: name = id }) => {
    if (channel?.type !== "gauge") return `${name} is a ${kind}, which cannot stand for a number`;
    const isCompatible = channel.unit === unit || channel.unit === "" || unit === "";
    return isCompatible ? undefined : `must be in ${unit}, but ${name} is in ${channel.unit}`;
  });
}

/** What a rule needs of the mesh's time zone and location, and does not find. */
export function* placeProblems(
  spec: RuleSpec,
  has: { readonly timeZone: boolean; readonly location: boolean },
): Problems {
  const triggers = triggersOf(spec);
  const noLocation = "needs the mesh's location, which is not set";
  for (const [index, when] of triggers.entries())
    if (when.type === "time" && followsSun(when.at) && !has.location)
      yield { field: `${triggerField(index)}.at`, message: noLocation };
  for (const { condition, field } of partsOf(conditionOf(spec))) {
    if (isWindow(condition) && triggers.every(({ type }) => type !== "time") && !has.timeZone)
      yield { field, message: "needs the mesh's time zone, which is not set" };
    if ([condition.after, condition.before].some(followsSun) && !has.location)
      yield { field, message: noLocation };
  }
}

export function* channelProblems(
  device: DeviceInfo | undefined,
  channel: string | undefined,
  field: string,
): Problems {
  const names = device?.channels.map(({ name }) => name);
  if (channel !== undefined && names?.includes(channel) === false)
    yield { field, message: `must be one of ${names.join(", ")}` };
}

export function* withDevice(
  devices: Devices,
  name: string,
  field: string,
  check?: (device: DeviceInfo) => string | undefined,
): Problems {
  const device = devices.get(name);
  const message = device === undefined ? `there is no device named ${name}` : check?.(device);
  if (message !== undefined) yield { field, message };
}
