import { timeZoneOrUtc, utcOffsetMs } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

const UTC_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/;

/** Asks for the mesh's time zone, if it has one. */
export type TimeZoneSource = () => Promise<string | undefined>;

export function isUtcTime(value: unknown): boolean {
  return typeof value === "string" && UTC_TIME.test(value) && !Number.isNaN(Date.parse(value));
}

/** Undefined also if the request fails, because a result that has arrived must still be shown. */
export async function meshZone(source: TimeZoneSource | undefined): Promise<string | undefined> {
  try {
    return await source?.();
  } catch (error) {
    if (error instanceof MeshError) return undefined;
    throw error;
  }
}

/** The mesh's zone, or else UTC. */
export async function displayZone(source: TimeZoneSource | undefined): Promise<string> {
  return timeZoneOrUtc(await meshZone(source));
}

/** The same instant as a zone's clocks show it, still in RFC 3339, such as `2026-06-01T14:00:00.000+02:00`. */
export function inZone(utcTime: string, timeZone: string): string {
  const timeMs = Date.parse(utcTime);
  const offsetMs = utcOffsetMs(timeMs, timeZone);
  if (offsetMs === 0) return utcTime;
  const offset = `${offsetMs < 0 ? "-" : "+"}${new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)}`;
  return new Date(timeMs + offsetMs).toISOString().slice(0, 19) + utcTime.slice(19, -1) + offset;
}
