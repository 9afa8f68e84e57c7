// Finds three common mistakes that keep a condition from ever holding. Each shows in one part of it, or in a pair of parts.
import { channelOf, describeQuantity, meansOn } from "@pi-controller/device-model";
import {
  type Condition,
  comparesMode,
  conditionOf,
  type DeviceLookup,
  parseDayTime,
  type RuleSpec,
  type RuleWarning,
} from "../contract/index.ts";
import { describeCondition } from "../describe-condition.ts";

const NOON_MINUTES = 12 * 60;

export function neverActs(rule: RuleSpec, deviceOf: DeviceLookup): RuleWarning | undefined {
  const parts = requiredParts(conditionOf(rule)?.condition);
  const [reason] = [...splitNight(parts), ...oppositeStates(parts, deviceOf), ...outOfRange(parts, deviceOf)];
  if (reason === undefined) return undefined;
  // A block or an alarm still acts while its condition is unknown.
  const lead = rule.while === undefined ? "It can never act" : "Its condition can never hold";
  return { kind: "never-acts", text: `${lead}: ${reason}.` };
}

/** The parts that must all hold at once. */
function requiredParts(condition: Condition | undefined): Condition[] {
  return condition === undefined ? [] : (condition.all?.flatMap(requiredParts) ?? [condition]);
}

/** A window with only `after` ends at midnight, and one with only `before` begins there. */
function splitNight(parts: readonly Condition[]): string[] {
  const after = parts.find((part) => part.before === undefined && isEvening(part.after))?.after;
  const before = parts.find((part) => part.after === undefined && isMorning(part.before))?.before;
  if (after === undefined || before === undefined) return [];
  return [
    `no time of day is both after ${after} and before ${before}. To span midnight, use a single window with both after: ${after} and before: ${before}`,
  ];
}

function isEvening(time: string | undefined): boolean {
  if (time === undefined) return false;
  const { from, minutes } = parseDayTime(time);
  return from === "midnight" ? minutes >= NOON_MINUTES : from === "sunset";
}

/** As the end of a window, 00:00 is the end of the day. */
function isMorning(time: string | undefined): boolean {
  if (time === undefined) return false;
  const { from, minutes } = parseDayTime(time);
  return from === "midnight" ? minutes > 0 && minutes <= NOON_MINUTES : from === "sunrise";
}

function oppositeStates(parts: readonly Condition[], deviceOf: DeviceLookup): string[] {
  const states = parts.flatMap((part) => {
    const device = deviceOf(part.device ?? "");
    const channel = channelOf(device, part.channel, "trigger");
    if (part.is === undefined || channel === undefined || comparesMode(part, device)) return [];
    return { part, subject: `${part.device}/${channel.name}`, isOn: meansOn(part.is, channel) };
  });
  return [...Map.groupBy(states, ({ subject }) => subject).values()].flatMap((group) => {
    const [on, off] = [true, false].map((wanted) => group.find(({ isOn }) => isOn === wanted)?.part);
    if (on === undefined || off === undefined) return [];
    return `${quoted(on, deviceOf)} and ${quoted(off, deviceOf)} are never true at the same time. If one of them is enough, combine them with “any”`;
  });
}

function outOfRange(parts: readonly Condition[], deviceOf: DeviceLookup): string[] {
  return parts.flatMap((part) => {
    const { above, below } = part;
    const device = deviceOf(part.device ?? "");
    const channel = channelOf(device, part.channel, "trigger");
    // A standing rule can set a thermostat's target beyond its limits.
    if (channel?.min === undefined || channel.max === undefined || device?.kind === "thermostat") return [];
    const isTooHigh = typeof above === "number" && above >= channel.max;
    const isTooLow = typeof below === "number" && below <= channel.min;
    if (!isTooHigh && !isTooLow) return [];
    const range = `${describeQuantity(channel.min, channel)} to ${describeQuantity(channel.max, channel)}`;
    return `${quoted(part, deviceOf)} is never true within the device's range of ${range}`;
  });
}

function quoted(condition: Condition, deviceOf: DeviceLookup): string {
  return `“${describeCondition(condition, { device: deviceOf })}”`;
}
