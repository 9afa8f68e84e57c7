// Conditions in words. Safe to import in a browser.
import {
  channelLabel,
  channelOf,
  type DeviceInfo,
  describeQuantity,
  describeSeconds,
  meansOn,
  stateWordsOf,
} from "@pi-controller/device-model";
import {
  type Condition,
  isWindow,
  type Month,
  monthNames,
  parseDayTime,
  type Weekday,
  weekdays,
} from "./contract/conditions.ts";

/** Looks up what a rule refers to. Without an answer, a sentence uses the name or id. */
export interface Names {
  device?(name: string): DeviceInfo | undefined;
  node?(id: string): string;
}

/** For example "Door is open and it is between sunset and sunrise". */
export function describeCondition(condition: Condition, names: Names = {}): string {
  const { forSeconds } = condition;
  const text = withoutDuration(condition, names);
  if (forSeconds === undefined) return text;
  return `${isList(condition) ? `(${text})` : text} for ${describeDuration(forSeconds, names)}`;
}

/** Such as "5 minutes", or a formula. */
export function describeDuration(duration: number | string, names: Names = {}): string {
  return typeof duration === "number" ? describeSeconds(duration) : labelOf(duration, names);
}

function withoutDuration(condition: Condition, names: Names): string {
  const { all, any, not } = condition;
  const inner = (each: Condition): string =>
    isList(each) && each.forSeconds === undefined
      ? `(${describeCondition(each, names)})`
      : describeCondition(each, names);
  if (all !== undefined) return all.map(inner).join(" and ");
  if (any !== undefined) return any.map(inner).join(" or ");
  if (not === undefined) return describeSimple(condition, names, "is");
  const isSimple = (not.all ?? not.any ?? not.not ?? not.forSeconds) === undefined;
  return isSimple ? describeSimple(not, names, "is not") : `it is not true that ${inner(not)}`;
}

function isList({ all, any }: Condition): boolean {
  return ((all ?? any)?.length ?? 0) > 1;
}

function describeSimple(condition: Condition, names: Names, verb: "is" | "is not"): string {
  if (isWindow(condition)) return `it ${verb} ${describeWindow(condition)}`;
  const { above, below, device = "", is } = condition;
  const channel = channelOf(names.device?.(device), condition.channel, "trigger");
  const label = labelOf(device, names);
  const quantity = `the ${channelLabel(channel ?? { name: condition.channel ?? "reading" })} of ${label}`;
  if (is !== undefined) {
    const isOn = meansOn(is, channel);
    const detected = detectedBy(names.device?.(device));
    if (detected !== undefined && isOn !== undefined)
      return `${label} detects ${isOn === (verb === "is") ? "" : "no "}${detected}`;
    const word = channel === undefined || isOn === undefined ? is : stateWordsOf(channel)[isOn ? 1 : 0];
    return `${condition.channel === undefined ? label : quantity} ${verb} ${word}`;
  }
  const limit = (value: number | string = 0): string =>
    typeof value === "string" ? labelOf(value, names) : describeQuantity(value, channel);
  if (above !== undefined && below !== undefined)
    return `${quantity} ${verb} between ${limit(above)} and ${limit(below)}`;
  return `${quantity} ${verb} ${above === undefined ? "below" : "above"} ${limit(above ?? below)}`;
}

/** Such as "motion", for a contact whose states are `clear` and `detected`. */
export function detectedBy(device: DeviceInfo | undefined): string | undefined {
  return device?.channels[0]?.words?.[1] === "detected" ? device.class : undefined;
}

function describeWindow({ months, ...times }: Condition): string {
  if (months === undefined) return describeWeeklyWindow(times);
  return `${isWindow(times) ? `${describeWeeklyWindow(times)} in ` : ""}${describeMonths(months)}`;
}

/** For example "Apr to Sep", "Nov to Feb" or "Jan or Jul". */
export function describeMonths(months: readonly Month[]): string {
  const names = namesAmong(monthNames, months);
  const endsTowards = (step: number): string[] => {
    const ends = months.filter(
      (month) => !months.some((other) => other === monthNames.at((monthNames.indexOf(month) + step) % 12)),
    );
    return namesAmong(monthNames, ends);
  };
  const [firsts, lasts] = [endsTowards(-1), endsTowards(1)];
  return names.length > 2 && firsts.length === 1 ? `${firsts[0]} to ${lasts[0]}` : describeChoices(names);
}

function describeWeeklyWindow({ after, before, days }: Condition): string {
  if (after === undefined && before === undefined)
    return describeChoices(namesAmong(weekdays, days ?? weekdays));
  const edge = (time: string | undefined): string =>
    time === undefined ? "midnight" : describeDayTime(time);
  return `between ${edge(after)} and ${edge(before)}${days === undefined ? "" : ` ${describeDays(days)}`}`;
}

/** For example "07:30", "sunset" or "30 minutes before sunset". */
export function describeDayTime(time: string): string {
  const { from, minutes } = parseDayTime(time);
  if (from === "midnight") return time;
  return minutes === 0
    ? from
    : `${describeSeconds(Math.abs(minutes) * 60)} ${minutes < 0 ? "before" : "after"} ${from}`;
}

export function describeDays(days: readonly Weekday[]): string {
  const chosen = weekdays.filter((day) => days.includes(day));
  if (chosen.length === weekdays.length) return "every day";
  if (chosen.join() === "mon,tue,wed,thu,fri") return "on weekdays";
  if (chosen.join() === "sat,sun") return "at weekends";
  return `on ${describeList(namesAmong(weekdays, chosen))}`;
}

/** The chosen days or months, capitalized and in calendar order. */
function namesAmong(all: readonly string[], chosen: readonly string[]): string[] {
  return all
    .filter((name) => chosen.includes(name))
    .map((name) => name.charAt(0).toUpperCase() + name.slice(1));
}

/** "a, b and c" */
export function describeList(items: readonly string[]): string {
  return joinWith("and", items);
}

/** "a, b or c" */
export function describeChoices(items: readonly string[]): string {
  return joinWith("or", items);
}

/** `Intl.ListFormat` would load ICU's data as soon as a node checks its first rule. */
function joinWith(conjunction: string, items: readonly string[]): string {
  return items.length < 2
    ? items.join("")
    : `${items.slice(0, -1).join(", ")} ${conjunction} ${items.at(-1)}`;
}

export function labelOf(device: string, names: Names): string {
  return names.device?.(device)?.displayName ?? device;
}
