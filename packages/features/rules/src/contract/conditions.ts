// The condition language of `if` and `while`.
import {
  channelNameSchema,
  type DeviceInfo,
  dayTimeSchema,
  deviceNameSchema,
  formulaSchema,
} from "@pi-controller/device-model";
import { withStandardMidnight } from "@pi-controller/schema";
import * as z from "zod";

export {
  clockTimeSchema,
  type DayTime,
  dayTimeSchema,
  followsSun,
  MAX_SUN_OFFSET_MINUTES,
  parseDayTime,
  triggerTimeSchema,
} from "@pi-controller/device-model";

export const weekdays = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"] as const;
export type Weekday = (typeof weekdays)[number];

export const monthNames = [
  "jan",
  "feb",
  "mar",
  "apr",
  "may",
  "jun",
  "jul",
  "aug",
  "sep",
  "oct",
  "nov",
  "dec",
] as const;
export type Month = (typeof monthNames)[number];

export const DAY_SECONDS = 86_400;
export const WEEK_SECONDS = 7 * DAY_SECONDS;
export const MAX_CONDITION_PARTS = 32;

export const durationSchema = z.number().min(0.01).max(WEEK_SECONDS);
export const durationOrFormulaSchema = z.union(
  [durationSchema, formulaSchema],
  "must be a number of seconds, or a formula",
);
export const thresholdSchema = z.union([z.number(), formulaSchema], "must be a number or a formula");
export const hysteresisSchema = z.union([z.number().min(0), formulaSchema], "must be a number or a formula");
export const daysSchema = z.array(z.enum(weekdays)).min(1).max(7);
export const monthsSchema = z.array(z.enum(monthNames)).min(1).max(12);

export const stateWordSchema = z
  .string()
  .regex(/^[a-z][a-z -]{0,31}$/, "must be a state such as on, off or open");

/** It has one of three forms, which `check-condition.ts` enforces: a group, a device, or a time window. */
export interface Condition {
  device?: string | undefined;
  channel?: string | undefined;
  is?: string | undefined;
  above?: number | string | undefined;
  below?: number | string | undefined;
  hysteresis?: number | string | undefined;
  after?: string | undefined;
  before?: string | undefined;
  days?: Weekday[] | undefined;
  months?: Month[] | undefined;
  forSeconds?: number | string | undefined;
  all?: Condition[] | undefined;
  any?: Condition[] | undefined;
  not?: Condition | undefined;
}

const simpleFields = {
  device: deviceNameSchema.optional().describe("The device to look at"),
  channel: channelNameSchema.optional().describe("By default, the device's first channel"),
  is: stateWordSchema.optional().describe("Its state: on, off, or one of its own words, such as open"),
  above: thresholdSchema.optional().describe("Its reading is above this number or formula"),
  below: thresholdSchema.optional().describe("Its reading is below this number or formula"),
  hysteresis: hysteresisSchema
    .optional()
    .describe("How far the reading has to go back before this stops holding"),
  after: dayTimeSchema
    .optional()
    .describe("From this time, such as 07:30 or sunset-30m; by default midnight"),
  before: dayTimeSchema
    .optional()
    .describe("Until this time, which may be on the next day; by default midnight"),
  days: daysSchema.optional().describe("The days on which the window starts; by default, every day"),
  months: monthsSchema.optional().describe("The months in which the window starts; by default, all year"),
  forSeconds: durationOrFormulaSchema.optional().describe("How long it has to have held"),
};

type ConditionSchema = z.ZodType<Condition, Condition>;

function groupOf(inner: ConditionSchema, id: string): ConditionSchema {
  const list = z.array(inner).min(1).max(MAX_CONDITION_PARTS);
  return z
    .strictObject({
      ...simpleFields,
      all: list.optional().describe("Holds if all of these conditions hold"),
      any: list.optional().describe("Holds if any of these conditions holds"),
      not: inner.optional().describe("Holds if this condition does not"),
    })
    .overwrite(withStandardMidnight)
    .meta({ id });
}

const tooDeep = z.never("is nested too deeply: a condition has at most 4 levels").optional();
const level4 = z
  .strictObject({ ...simpleFields, all: tooDeep, any: tooDeep, not: tooDeep })
  .overwrite(withStandardMidnight)
  .meta({ id: "ConditionLevel4" });

// The levels are spelled out instead of recursive, so that no input can exhaust the stack and every tool that walks a schema
// comes to an end. Their ids make JSON Schema define each level once.
/** A test, or a group of further conditions. */
export const conditionSchema = groupOf(
  groupOf(groupOf(level4, "ConditionLevel3"), "ConditionLevel2"),
  "Condition",
);

export interface ConditionPart {
  readonly condition: Condition;
  /** Its field in the rule, such as `if.all[0]`. */
  readonly field: string;
}

/** The conditions directly inside a group. */
export function childrenOf({
  condition: { all = [], any = [], not },
  field,
}: ConditionPart): ConditionPart[] {
  return [
    ...all.map((condition, index) => ({ condition, field: `${field}.all[${index}]` })),
    ...any.map((condition, index) => ({ condition, field: `${field}.any[${index}]` })),
    ...(not === undefined ? [] : [{ condition: not, field: `${field}.not` }]),
  ];
}

/** A condition and everything inside it, parents first. */
export function partsOf(part: ConditionPart | undefined): ConditionPart[] {
  return part === undefined ? [] : [part, ...childrenOf(part).flatMap(partsOf)];
}

export function isWindow({ after, before, days, months }: Condition): boolean {
  return (after ?? before ?? days ?? months) !== undefined;
}

/** Whether a condition asks for a thermostat's mode. It does if it has `is` and names no channel. */
export function comparesMode({ channel, is }: Condition, device: DeviceInfo | undefined): boolean {
  return device?.kind === "thermostat" && is !== undefined && channel === undefined;
}
