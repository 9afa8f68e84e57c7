// When a weekly window is open. All times are Unix times in ms.
import { instantOf, timeZoneOrUtc, utcOffsetMs } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS, parseTimeOfDay } from "@pi-controller/schema";
import { windowDays } from "../../contract/debian.ts";
import type { SignedWindow } from "./windows.ts";

type Times = Pick<SignedWindow, "at" | "days" | "timeZone">;

export interface Opening {
  readonly opensMs: number;
  readonly closesMs: number;
}

/** The first time after `afterMs` at which the window opens. */
export function nextOpeningMs({ at, days, timeZone }: Times, afterMs: number): number {
  const zone = timeZoneOrUtc(timeZone);
  const timeOfDayMs = parseTimeOfDay(at) ?? 0;
  const today = Math.floor((afterMs + utcOffsetMs(afterMs, zone)) / DAY_MS);
  for (let day = today; ; day++) {
    // 1 January 1970 was a Thursday.
    if (!days.some((name) => windowDays.indexOf(name) === (day + 3) % 7)) continue;
    const opensMs = instantOf(day * DAY_MS + timeOfDayMs, zone);
    if (opensMs > afterMs) return opensMs;
  }
}

/** @returns undefined if the window is closed at that time, or had opened before it was set */
export function openingAt(
  window: Times & Pick<SignedWindow, "hours" | "setAt">,
  timeMs: number,
): Opening | undefined {
  const lengthMs = window.hours * HOUR_MS;
  const opensMs = nextOpeningMs(window, Math.max(timeMs - lengthMs, Date.parse(window.setAt)));
  return opensMs <= timeMs ? { opensMs, closesMs: opensMs + lengthMs } : undefined;
}

/** The first daily check after `afterMs`. It is an hour before the window's time of day, so that the plan has fresh numbers. */
export function nextCheckMs(window: Times, afterMs: number): number {
  return nextOpeningMs({ ...window, days: [...windowDays] }, afterMs + HOUR_MS) - HOUR_MS;
}
