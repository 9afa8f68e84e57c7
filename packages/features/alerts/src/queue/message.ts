import { zonedTimeText } from "@pi-controller/runtime";
import { type Alert, MAX_TITLE_CHARACTERS, type Severity } from "../contract/index.ts";
import { alertId, allClearId, oneLine } from "../sources/new-alert.ts";
import { idsOf, urgency } from "./journal.ts";
import { criticalFirst } from "./threads.ts";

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
  /** The page of the alert in its title; see `Alert.page`. */
  readonly page?: string | undefined;
  /** That page's URL, which `withLinks` adds. */
  readonly link?: string | undefined;
}

/**
 * - `summary`: alerts with the same title appear once, with their number.
 * - `title`: the message without its text and link.
 * - `notice`: a fixed text that says that an alert was set aside.
 */
export type Form = "full" | "summary" | "title" | "notice";

/** The longest text that a receiver accepts, and how it measures one. */
export interface TextLimit {
  readonly max: number;
  readonly sizeOf: (text: string) => number;
}

/** ntfy refuses a text of more than 4096 bytes, and a request of twice that. */
export const DEFAULT_LIMIT: TextLimit = { max: 3_700, sizeOf: (text) => Buffer.byteLength(text) };
/** Kept free for the note about dropped alerts. */
const NOTE_SIZE = 80;

const PAGES_BY_TOPIC: ReadonlyMap<string, string> = new Map([
  ["backups", "backups"],
  ["jobs", "jobs"],
  ["sensors", "devices"],
  ["rules", "alerts"],
]);

/** The alerts for the next message: as many as fit, and the most urgent ones if not all do. */
export function nextBatch<T extends Alert>(
  waiting: readonly T[],
  limit = DEFAULT_LIMIT,
  timeZone?: string,
): T[] {
  const chosen = new Set<T>();
  let size = NOTE_SIZE;
  // An alert does not overtake an older one about the same thing, or "down again" could arrive before "is back".
  const firsts = [...Map.groupBy(waiting, ({ node, topic }) => node + topic).values()].flatMap((each) =>
    each.slice(0, 1),
  );
  for (const alert of new Set([
    ...criticalFirst(waiting),
    ...firsts.toSorted((a, b) => urgency(b) - urgency(a)),
    ...waiting,
  ])) {
    size += limit.sizeOf(paragraphOf(alert, timeZone)) + 2;
    if (chosen.size > 0 && size > limit.max) break;
    chosen.add(alert);
  }
  return waiting.filter((alert) => chosen.has(alert));
}

/** The latest alert of each title, in their order. */
export function summarize(alerts: readonly Alert[]): Alert[] {
  const groups = Map.groupBy(alerts, repeatKey);
  return alerts.flatMap((alert) => {
    const group = groups.get(repeatKey(alert)) ?? [];
    if (group.at(-1) !== alert) return [];
    return group.length === 1 ? alert : { ...alert, title: `${alert.title}, ${group.length} times` };
  });
}

/** The alerts for the next summary. Repeats of a title take the room of one alert, so one message can clear a flood. */
export function nextSummary(waiting: readonly Alert[], limit: TextLimit, timeZone?: string): Alert[] {
  const ids = new Set(idsOf(nextBatch(summarize(waiting), limit, timeZone)));
  const keys = new Set(waiting.filter(({ id }) => ids.has(id)).map(repeatKey));
  return waiting.filter((alert) => keys.has(repeatKey(alert)));
}

function repeatKey({ node, severity, title }: Alert): string {
  return `${node} ${severity} ${title}`;
}

/**
 * @param dropped how many alerts the full queue has lost since the last message
 * @param timeZone of the times in the text; UTC by default
 */
export function composeMessage(
  alerts: readonly Alert[],
  sender: string,
  dropped: number,
  timeZone?: string,
): Message {
  const ids = idsOf(alerts);
  // The title must not announce an alarm that the same message ends.
  const isLatest = ({ node, thread }: Alert, index: number, all: readonly Alert[]) =>
    thread === undefined ||
    all.findLastIndex((each) => each.node === node && each.thread === thread) === index;
  const lead = mostUrgent(alerts.filter(({ id }) => !ids.includes(allClearId(id))).filter(isLatest));
  const more = alerts.length === 1 ? "" : ` (and ${alerts.length - 1} more)`;
  const loss = dropped === 0 ? [] : [`The queue was full, so at least ${dropped} other alerts were dropped.`];
  return {
    id: alertId(...ids.toSorted()),
    severity: mostUrgent(alerts).severity,
    title: oneLine(lead.title, MAX_TITLE_CHARACTERS - more.length) + more,
    text: [...alerts.map((alert) => paragraphOf(alert, timeZone)), ...loss].join("\n\n"),
    alerts,
    sender,
    isTest: false,
    page: pageOf(lead),
  };
}

function pageOf({ node, page, topic }: Alert): string {
  return page ?? PAGES_BY_TOPIC.get(topic) ?? `nodes/${node}`;
}

function mostUrgent(alerts: readonly Alert[]): Alert {
  return alerts.reduce((best, alert) => (urgency(alert) > urgency(best) ? alert : best));
}

/** Shortens a message to a form, and to the receiver's limit. */
export function reduceMessage(message: Message, form: Form, limit: TextLimit): Message {
  if (form === "full" || form === "summary") return { ...message, text: cutToFit(message.text, limit) };
  // A spam filter or a firewall may object to the link.
  const reduced = { ...message, id: alertId(message.id, form), page: undefined };
  if (form === "title") {
    const alerts = message.alerts.map((alert) => ({ ...alert, text: "" }));
    return { ...reduced, alerts, text: `${message.title}\nSee the Alerts page for details.` };
  }
  const title = "An alert could not be delivered";
  return { ...reduced, alerts: [], title, text: `${title}. See the Alerts page.` };
}

/** Cuts before escaping and between code points, so that neither an escape sequence nor a character is split. */
function cutToFit(text: string, { max, sizeOf }: TextLimit): string {
  if (sizeOf(text) <= max) return text;
  const characters = Array.from(text);
  const cutAt = (length: number) => `${characters.slice(0, length).join("")}…`;
  let [fits, exceeds] = [0, characters.length];
  while (exceeds - fits > 1) {
    const middle = (fits + exceeds) >> 1;
    if (sizeOf(cutAt(middle)) <= max) fits = middle;
    else exceeds = middle;
  }
  return cutAt(fits);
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
    page: "alerts",
  };
}

export function textWithLink(text: string, link: string | undefined): string {
  return link === undefined ? text : `${text}\n\n${link}`;
}

/** Mail programs and ntfy decode a title that looks like an encoded word (RFC 2047). A zero-width space keeps it as text. */
export function withoutEncodedWords(title: string): string {
  return title.replaceAll("=?", "=\u200b?");
}

/** It has the time, because a message can be hours late. */
function paragraphOf({ at, text, title }: Alert, timeZone: string | undefined): string {
  return `${title} (${zonedTimeText(at, timeZone)})${text === "" ? "" : `\n${text}`}`;
}
