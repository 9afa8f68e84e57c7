// Judges the backups of an app's data, for Compose apps and apps in clusters alike.
import { HOUR_MS } from "@pi-controller/schema";
import type { Finding, Problem } from "./problems.ts";
import { asSentence } from "./sentence.ts";

/** Time for a large backup to finish, and for its first retries. */
const OVERDUE_AFTER_MS = 6 * HOUR_MS;
/** An app that was stopped, or whose node was off, gets this long to make up for a missed backup before an alert is sent. */
const CATCH_UP_MS = HOUR_MS;

export interface BackedUpApp extends Pick<Problem, "causes" | "manual" | "page" | "remedy" | "right"> {
  /** `NAME` for a Compose app, and `CLUSTER/NAME` for an app in a cluster. */
  readonly id: string;
  /** Such as `app wiki on pi-a`, or `app wiki in cluster home`. */
  readonly label: string;
}

/** Data that is backed up on one schedule. */
export interface BackedUpData {
  /** A plural noun phrase, such as `objects of wiki`. Leave it out if this is all of the app's data. */
  readonly title?: string;
  readonly everyHours: number;
  /** When the first backup was due, as Unix time in ms. It matters only while there is none. */
  readonly firstDueMs: number;
  /** The timestamp of the newest backup. */
  readonly newestAt: string | undefined;
  /** Why the last attempt failed. */
  readonly failure: string | undefined;
}

/**
 * Reports a failed backup, or else an overdue one. The app has recovered once all of its data has a recent backup.
 *
 * @param nowMs Unix time in ms
 */
export function appBackupFinding(app: BackedUpApp, data: readonly BackedUpData[], nowMs: number): Finding {
  const { id, label, ...details } = app;
  const key = `app backup ${id}`;
  const problem = (what: string, text: string, graceMs: number): Problem => ({
    ...details,
    key,
    severity: "warning",
    title: `The backup of the ${label} ${what}`,
    text,
    alert: { topic: "backups", graceMs },
  });
  const failure = data.find((each) => each.failure !== undefined)?.failure;
  if (failure !== undefined) return problem("failed", asSentence(failure), 0);
  const overdue = data.find((each) => nowMs - dueMsOf(each) >= OVERDUE_AFTER_MS);
  if (overdue !== undefined) return problem("is overdue", lastBackupText(overdue), CATCH_UP_MS);
  if (data.some(({ newestAt }) => newestAt === undefined)) return { undecided: key };
  return { key, recovery: `The ${label} is being backed up again` };
}

function dueMsOf({ everyHours, firstDueMs, newestAt }: BackedUpData): number {
  return newestAt === undefined ? firstDueMs : Date.parse(newestAt) + everyHours * HOUR_MS;
}

function lastBackupText({ newestAt, title }: BackedUpData): string {
  const day = newestAt?.slice(0, 10);
  if (title === undefined)
    return day === undefined ? "It has no backup yet." : `Its last backup is from ${day}.`;
  return day === undefined
    ? `The ${title} have no backup yet.`
    : `The ${title} were last backed up on ${day}.`;
}
