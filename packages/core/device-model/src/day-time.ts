// Times of day, by the clock or by the sun, for rules and for thermostats' schedules.

import { MINUTE_MS, orEndOfDay, parseTimeOfDay, readDayTime } from "@pi-controller/schema";
import * as z from "zod";

export const MAX_SUN_OFFSET_MINUTES = 12 * 60;

const DAY_TIME =
  /^(?:([01]\d|2[0-3]):([0-5]\d)|(sunrise|sunset)(?:([+-])(?=\d)(?:(\d{1,2})h)?(?:(\d{1,3})m)?)?)$/;

const DAY_TIME_FORM = "must be a time of day such as 07:30, sunrise or sunset-30m";

/** Takes the usual spellings. The enclosing object must go through `withStandardMidnight`. */
export const dayTimeSchema = z
  .string()
  // A valid text may have been signed, so `sunset-1h` must not become `sunset-60m`.
  .overwrite((text) => (DAY_TIME.test(text) ? text : (readDayTime(text) ?? text)))
  .regex(DAY_TIME, orEndOfDay(DAY_TIME_FORM));
export const clockTimeSchema = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, DAY_TIME_FORM);
/** Equal to `dayTimeSchema`, but keeps the released pattern in the OpenAPI document. */
export const triggerTimeSchema = z.union([clockTimeSchema, dayTimeSchema], DAY_TIME_FORM);

export interface DayTime {
  readonly from: "midnight" | "sunrise" | "sunset";
  /** Negative for a time before sunrise or sunset. */
  readonly minutes: number;
}

/** @param text valid for `dayTimeSchema` */
export function parseDayTime(text: string): DayTime {
  const [, , , sun, sign, hours = 0, minutes = 0] = DAY_TIME.exec(text) ?? [];
  if (sun !== "sunrise" && sun !== "sunset")
    return { from: "midnight", minutes: (parseTimeOfDay(text) ?? Number.NaN) / MINUTE_MS };
  return { from: sun, minutes: (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) };
}

export function followsSun(time: string | undefined): boolean {
  return time?.startsWith("sun") === true;
}
