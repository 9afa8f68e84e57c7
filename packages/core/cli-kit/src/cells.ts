import type { MeshEvent } from "@pi-controller/schema";

const UNITS = [
  ["d", 86_400],
  ["h", 3_600],
  ["m", 60],
] as const;

/** Formats the time since `timestamp`, such as `5m`. */
export function ageText(timestamp: string | null, nowMs = Date.now()): string {
  if (timestamp === null) return "never";
  const seconds = Math.max(0, Math.round((nowMs - Date.parse(timestamp)) / 1_000));
  const [unit, size] = UNITS.find(([, each]) => seconds >= each * 2) ?? ["s", 1];
  return `${Math.floor(seconds / size)}${unit}`;
}

/** Formats the data of an event as `name=value` pairs. */
export function dataText(data: MeshEvent["data"]): string {
  const entries = Object.entries(data).filter(([, value]) => value !== null && value !== "");
  return entries
    .map(([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`)
    .join(" ");
}

/** Appends a marker to a value that comes from simulated hardware. */
export function marked(text: string, simulated: boolean | undefined): string {
  return simulated === true ? `${text} (simulated)` : text;
}

/** Formats a time in the local zone, such as `14:30:05`, with the date unless it is today. */
export function clockText(timestamp: string, nowMs = Date.now()): string {
  const time = new Date(timestamp);
  const clock = time.toTimeString().slice(0, 8);
  if (time.toDateString() === new Date(nowMs).toDateString()) return clock;
  const date = [time.getFullYear(), time.getMonth() + 1, time.getDate()];
  return `${date.map((part) => String(part).padStart(2, "0")).join("-")} ${clock}`;
}
