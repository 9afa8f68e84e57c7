import { cleanText } from "@pi-controller/hosts";
import { KERNEL_UNIT } from "../contract/index.ts";
import { fromJournaldCursor } from "./cursor.ts";
import type { ExportedFields } from "./export-parser.ts";
import type { JournalRecord } from "./journal.ts";

/** The fields that `recordOf` needs, besides the cursor and time, which are always exported. */
export const RECORD_FIELDS = [
  "MESSAGE",
  "PRIORITY",
  "SYSLOG_FACILITY",
  "SYSLOG_IDENTIFIER",
  "UNIT",
  "_PID",
  "_SYSTEMD_UNIT",
  "_TRANSPORT",
];

const INFO = 6;
const USER_FACILITY = 1;
const MAX_NAME_CHARACTERS = 255;
/** The end of the year 9999, after which a time has no RFC 3339 form. */
const MAX_TIME_MS = 253_402_300_799_999;

/** Fields without a leading underscore come from the program that logged, and can hold anything. */
export function recordOf(fields: ExportedFields): JournalRecord {
  const pid = integerOf(fields.get("_PID"), 2 ** 31);
  return {
    cursor: fromJournaldCursor(fields.get("__CURSOR") ?? ""),
    timeMs: Math.min(Math.floor(Number(fields.get("__REALTIME_TIMESTAMP") ?? 0) / 1_000), MAX_TIME_MS),
    severity: integerOf(fields.get("PRIORITY"), 7) ?? INFO,
    facility: integerOf(fields.get("SYSLOG_FACILITY"), 23) ?? USER_FACILITY,
    unit: nameOf(unitOf(fields, pid)),
    identifier: nameOf(fields.get("SYSLOG_IDENTIFIER")),
    pid,
    message: cleanText(fields.get("MESSAGE") ?? ""),
  };
}

function unitOf(fields: ExportedFields, pid: number | null): string | undefined {
  if (fields.get("_TRANSPORT") === "kernel") return KERNEL_UNIT;
  // What systemd says about a unit belongs to that unit. No other program may claim one.
  return (pid === 1 ? fields.get("UNIT") : undefined) ?? fields.get("_SYSTEMD_UNIT");
}

function integerOf(text: string | undefined, maximum: number): number | null {
  return text !== undefined && /^\d+$/.test(text) && Number(text) <= maximum ? Number(text) : null;
}

function nameOf(text: string | undefined): string | null {
  return text ? text.slice(0, MAX_NAME_CHARACTERS).replace(/[\p{C}\s]/gu, "_") : null;
}
