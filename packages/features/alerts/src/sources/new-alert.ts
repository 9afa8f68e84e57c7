import { hash } from "node:crypto";
import {
  type Alert,
  alertSchema,
  MAX_TEXT_CHARACTERS,
  MAX_TITLE_CHARACTERS,
  type Topic,
} from "../contract/index.ts";

/** Control characters, line breaks and bidirectional overrides. */
const UNPRINTABLE = /[\p{Cc}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]+/gu;

/** An id that is safe in any header, and the same wherever it is made from these parts. */
export function alertId(...parts: readonly (string | number)[]): string {
  return hash("sha256", JSON.stringify(parts)).slice(0, 20);
}

/** The id of the all-clear for a lasting alarm. It is derived, so that any holder can pair the two. */
export function allClearId(alarmId: string): string {
  return alertId("all-clear", alarmId);
}

export function oneLine(text: string, maxCharacters: number): string {
  return shorten(text.replace(UNPRINTABLE, " ").trim(), maxCharacters);
}

/** Creates an alert from text of any length and origin. */
export function newAlert(fields: Omit<Alert, "at"> & { readonly topic: Topic }, atMs: number): Alert {
  const { id, node, severity, text, thread, title, topic } = fields;
  // An invalid page would make other nodes refuse the whole journal.
  const page = alertSchema.shape.page.safeParse(fields.page).data;
  const lines = text.split(/\r?\n/).map((line) => line.replace(UNPRINTABLE, " "));
  return {
    id,
    topic,
    severity,
    title: oneLine(title, MAX_TITLE_CHARACTERS),
    text: shorten(lines.join("\n").trim(), MAX_TEXT_CHARACTERS),
    node,
    at: new Date(atMs).toISOString(),
    ...(page !== undefined && { page }),
    ...(thread !== undefined && { thread }),
  };
}

function shorten(text: string, maxCharacters: number): string {
  if (text.length <= maxCharacters) return text.toWellFormed();
  // A cut may fall between the two halves of an emoji.
  return `${text.slice(0, maxCharacters - 1).replace(/[\ud800-\udbff]$/, "")}…`.toWellFormed();
}
