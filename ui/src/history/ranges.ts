import type { CallOptions, Client } from "@pi-controller/client";
import type { Period, Range } from "@pi-controller/history/contract";
import { getTimeZone } from "@pi-controller/nodes/contract";

export const rangeChoices = [
  ["hour", "1 hour"],
  ["day", "1 day"],
  ["week", "1 week"],
  ["month", "1 month"],
  ["year", "1 year"],
] as const satisfies readonly (readonly [Range, string])[];

/** A range whose days start at the mesh's midnight. In a mesh without a time zone it is the browser's, to the nearest hour. */
export async function periodOf(range: Range, client: Client, call: CallOptions): Promise<Period> {
  // Shorter ranges have no daily steps.
  if (range !== "year" || (await client.call(getTimeZone, {}, call)).timeZone !== null) return { range };
  return { range, utcOffset: Math.round(-new Date().getTimezoneOffset() / 60) };
}
