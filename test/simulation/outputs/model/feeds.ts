// When an input counts as lost: "When an input fails" in docs/reference/rules.md.
import { type Feed, type Input, type NodeState, wallTimeOf } from "./state.ts";

export const FIRST_REPORT_MS = 30_000;
const UNKNOWN_FOR_MS = 10_000;

/** What a rule or thermostat expects of one input. */
export interface Expectation {
  readonly unit: string | undefined;
  readonly staleAfterSeconds: number | undefined;
}

export function awaitedFeed({ nowMs }: NodeState): Feed {
  // The checker compares states as JSON, so the order of these fields must not depend on which is set first.
  return { input: "awaited", lostAtMs: nowMs + FIRST_REPORT_MS, readAtMs: undefined, reading: undefined };
}

/** Passes on the current value of an input. @returns whether that is new, and fresh */
export function feedReading(
  state: NodeState,
  feed: Feed,
  { reading, settings: { intervalSeconds } }: Input,
  { staleAfterSeconds, unit }: Expectation,
): boolean {
  const before = feed.reading;
  // A number in another unit means nothing to the rule.
  if (reading === undefined || reading.unit !== unit) return false;
  if (intervalSeconds !== undefined && reading.wallMs === before?.wallMs) return false;
  // Only the first reading can be old when the rule gets it.
  const ageMs = before === undefined ? Math.max(0, wallTimeOf(state) - (reading.wallMs ?? 0)) : 0;
  const freshMs =
    intervalSeconds === undefined ? Infinity : limitMsOf(intervalSeconds, staleAfterSeconds) - ageMs;
  feed.reading = reading;
  feed.lostAtMs = freshMs === Infinity ? undefined : state.nowMs + freshMs;
  feed.readAtMs = intervalSeconds !== undefined && freshMs > 0 ? state.nowMs - ageMs : undefined;
  if (freshMs > 0) feed.input = "present";
  return freshMs > 0;
}

function limitMsOf(intervalSeconds: number, staleAfterSeconds: number | undefined): number {
  return 1_000 * (staleAfterSeconds ?? 3 * intervalSeconds + 10);
}

/** A sensor's new interval applies to its last reading. @returns whether that changes the limit of its age */
export function feedInterval(
  { nowMs }: NodeState,
  feed: Feed,
  seconds: { readonly before: number; readonly after: number },
  staleAfterSeconds: number | undefined,
): boolean {
  const { readAtMs } = feed;
  const beforeMs = limitMsOf(seconds.before, staleAfterSeconds);
  const afterMs = limitMsOf(seconds.after, staleAfterSeconds);
  if (readAtMs === undefined || afterMs === beforeMs) return false;
  feed.lostAtMs = Math.max(readAtMs + afterMs, Math.min(readAtMs + beforeMs, nowMs + FIRST_REPORT_MS), nowMs);
  return true;
}

/** A contact is lost if it stays unknown. A sensor's last reading simply grows old. @returns whether it was present */
export function feedGap({ nowMs }: NodeState, feed: Feed, staleAfterSeconds = Infinity): boolean {
  if (feed.input !== "present") return false;
  feed.lostAtMs ??= nowMs + Math.min(UNKNOWN_FOR_MS, staleAfterSeconds * 1_000);
  return true;
}

/** @returns whether it had not been lost before */
export function loseFeed(feed: Feed): boolean {
  const isNews = feed.input !== "lost";
  Object.assign(feed, { input: "lost", lostAtMs: undefined, readAtMs: undefined });
  return isNews;
}
