// A condition while it is edited. The draft has the same tree as the condition, so that errors find their fields.
import { isDeviceName } from "@pi-controller/device-model";
import {
  type Condition,
  isWindow,
  type Month,
  monthNames,
  type Weekday,
  weekdays,
} from "@pi-controller/rules/contract";
import { standardTimeOfDay, withStandardMidnight } from "@pi-controller/schema";
import { amountIn, filledIn } from "../forms/filled-in.ts";
import { typedSeconds } from "../forms/typed-duration.ts";

/** A typed number or formula, or the number device that stands for it. */
export interface AmountDraft {
  readonly number: string;
  /** If it is not empty, `number` is ignored. */
  readonly numberDevice: string;
}

export interface ConditionDraft {
  /** A stable key for rendering. */
  readonly key: number;
  readonly type: "state" | "reading" | "window" | "all" | "any" | "not";
  readonly device: string;
  readonly channel: string;
  readonly is: string;
  readonly side: "above" | "below" | "between";
  readonly above: AmountDraft;
  readonly below: AmountDraft;
  readonly hysteresis: string;
  readonly after: string;
  readonly before: string;
  readonly days: readonly string[];
  readonly months: readonly string[];
  readonly forSeconds: string;
  /** The conditions in a group. `not` has exactly one. */
  readonly parts: readonly ConditionDraft[];
}

/** Looks up the unit of a device's channel. An empty `channel` means the default one. */
export type UnitOf = (device: string, channel: string) => string;

let lastKey = 0;

export const textOf = (value: number | string | undefined): string =>
  value === undefined ? "" : String(value);

export function amountDraft(value?: number | string): AmountDraft {
  return typeof value === "string" && isDeviceName(value)
    ? { number: "", numberDevice: value }
    : { number: textOf(value), numberDevice: "" };
}

export function amountOf({ number, numberDevice }: AmountDraft, unit: string): number | string {
  return numberDevice === "" ? amountIn(number, unit) : numberDevice;
}

/** The chosen days in the order of the week. Undefined for every day. */
export function daysOf(chosen: readonly string[]): Weekday[] | undefined {
  const days = weekdays.filter((day) => chosen.includes(day));
  return days.length < weekdays.length ? days : undefined;
}

/** The chosen months in order. Undefined for the whole year. */
export function monthsOf(chosen: readonly string[]): Month[] | undefined {
  const months = monthNames.filter((month) => chosen.includes(month));
  return months.length < monthNames.length ? months : undefined;
}

export function newCondition(
  type: ConditionDraft["type"] = "state",
  parts: readonly ConditionDraft[] = [],
): ConditionDraft {
  return { ...conditionDraft({}), type, parts };
}

export function conditionDraft(condition: Condition): ConditionDraft {
  const { above, all, any, below, not } = condition;
  return {
    key: ++lastKey,
    type: typeOf(condition),
    device: condition.device ?? "",
    channel: condition.channel ?? "",
    is: condition.is ?? "on",
    side: below === undefined ? "above" : above === undefined ? "below" : "between",
    above: amountDraft(above),
    below: amountDraft(below),
    hysteresis: textOf(condition.hysteresis),
    after: condition.after ?? "",
    before: condition.before ?? "",
    days: condition.days ?? weekdays,
    months: condition.months ?? monthNames,
    forSeconds: textOf(condition.forSeconds),
    parts: (all ?? any ?? (not === undefined ? [] : [not])).map(conditionDraft),
  };
}

function typeOf(condition: Condition): ConditionDraft["type"] {
  const group = (["all", "any", "not"] as const).find((key) => condition[key] !== undefined);
  if (group !== undefined) return group;
  if (isWindow(condition)) return "window";
  return condition.is === undefined ? "reading" : "state";
}

export function isList(type: ConditionDraft["type"]): boolean {
  return type === "all" || type === "any";
}

export function isGroup(type: ConditionDraft["type"]): boolean {
  return isList(type) || type === "not";
}

/** Changes a condition's type. A new group takes the condition in, so that nothing typed is lost. */
export function withType(draft: ConditionDraft, type: ConditionDraft["type"]): ConditionDraft {
  if (!isGroup(type)) return { ...newCondition(type), key: draft.key, forSeconds: draft.forSeconds };
  if (isList(type) && isList(draft.type)) return { ...draft, type };
  return { ...newCondition(type, [{ ...draft, key: ++lastKey }]), key: draft.key };
}

/** A condition and everything inside it. */
export function draftsIn(draft: ConditionDraft | null): ConditionDraft[] {
  return draft === null ? [] : [draft, ...draft.parts.flatMap(draftsIn)];
}

/** The condition for a request, not validated yet. */
export function conditionRequest(draft: ConditionDraft, unitOf: UnitOf): object {
  return { ...formOf(draft, unitOf), ...filledIn({ forSeconds: typedSeconds(draft.forSeconds) }) };
}

function formOf(draft: ConditionDraft, unitOf: UnitOf): object {
  const { after, before, channel, device, side, type } = draft;
  const parts = draft.parts.map((part) => conditionRequest(part, unitOf));
  switch (type) {
    case "all":
    case "any":
      return { [type]: parts };
    case "not":
      return { not: parts[0] };
    case "state":
      return { device, ...filledIn({ channel }), is: draft.is };
    case "reading": {
      const unit = unitOf(device, channel);
      return {
        device,
        ...filledIn({ channel, hysteresis: amountIn(draft.hysteresis, unit) }),
        ...(side !== "below" && { above: amountOf(draft.above, unit) }),
        ...(side !== "above" && { below: amountOf(draft.below, unit) }),
      };
    }
    case "window": {
      const months = monthsOf(draft.months);
      // Without edges or months, only its days make it a window.
      const everyDay = after === "" && before === "" && months === undefined ? weekdays : undefined;
      const edges = { after: standardTimeOfDay(after), before: standardTimeOfDay(before) };
      return filledIn(withStandardMidnight({ ...edges, days: daysOf(draft.days) ?? everyDay, months }));
    }
  }
}
