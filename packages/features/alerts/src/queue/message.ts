import { type Alert, MAX_TITLE_CHARACTERS, type Severity } from "../contract/index.ts";
import { alertId, oneLine } from "../sources/new-alert.ts";
import { idsOf, urgency } from "./journal.ts";

/** The message that a receiver gets. */
export interface Message {
  /** The same for every attempt to deliver these alerts, from any node. */
  readonly id: string;
  readonly severity: Severity;
  /** One line. */
  readonly title: string;
  readonly text: string;
  readonly alerts: readonly Alert[];
  /** The name of the sending node. */
  readonly sender: string;
  readonly isTest: boolean;
}

/** ntfy refuses a text of more than 4096 bytes. */
const MAX_TEXT_BYTES = 3_500;

/** The alerts for the next message: as many as fit, and the most urgent ones if not all do. */
export function nextBatch<T extends Alert>(waiting: readonly T[]): T[] {
  const chosen = new Set<T>();
  let bytes = 0;
  // An alert does not overtake an older one about the same thing, or "down again" could arrive before "is back".
  const firsts = [...Map.groupBy(waiting, ({ node, topic }) => node + topic).values()].flatMap((each) =>
    each.slice(0, 1),
  );
  for (const alert of new Set([...firsts.toSorted((a, b) => urgency(b) - urgency(a)), ...waiting])) {
    bytes += Buffer.byteLength(paragraphOf(alert)) + 2;
    if (chosen.size > 0 && bytes > MAX_TEXT_BYTES) break;
    chosen.add(alert);
  }
  return waiting.filter((alert) => chosen.has(alert));
}

/** @param dropped how many alerts the full queue has lost since the last message */
export function composeMessage(alerts: readonly Alert[], sender: string, dropped: number): Message {
  const lead = alerts.reduce((best, alert) => (urgency(alert) > urgency(best) ? alert : best));
  const more = alerts.length === 1 ? "" : ` (and ${alerts.length - 1} more)`;
  const loss = dropped === 0 ? [] : [`The queue was full, so at least ${dropped} other alerts were dropped.`];
  return {
    id: alertId(...idsOf(alerts).sort()),
    severity: lead.severity,
    title: oneLine(lead.title, MAX_TITLE_CHARACTERS - more.length) + more,
    text: [...alerts.map(paragraphOf), ...loss].join("\n\n"),
    alerts,
    sender,
    isTest: false,
  };
}

export function testMessage(id: string, channel: string, sender: string): Message {
  return {
    id: alertId(id),
    severity: "info",
    title: "Test message from Pi-Controller",
    text: `The alert channel ${channel} works. This message was sent by ${sender}.`,
    alerts: [],
    sender,
    isTest: true,
  };
}

/** Mail programs and ntfy decode a title that looks like an encoded word (RFC 2047). A zero-width space keeps it as text. */
export function withoutEncodedWords(title: string): string {
  return title.replaceAll("=?", "=\u200b?");
}

/** It has the time, because a message can be hours late. */
function paragraphOf({ at, text, title }: Alert): string {
  return `${title} (${at.slice(0, 10)} ${at.slice(11, 16)} UTC)${text === "" ? "" : `\n${text}`}`;
}
