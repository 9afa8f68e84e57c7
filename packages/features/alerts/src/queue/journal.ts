// One channel's pending and delivered alerts. Holders can merge their journals in any order and get the same result.
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type Alert, alertSchema, severitySchema, webhookFormatSchema } from "../contract/index.ts";

export const MAX_WAITING = 500;
export const MAX_DONE = 2_000;
export const MAX_RECENT = 100;
export const MAX_PROBLEM_CHARACTERS = 400;
/** The highest quota in `budget.ts`. */
const MAX_SENT = 500;

const count = z.int().nonnegative();

const queuedAlertSchema = alertSchema.extend({
  /** Set if a node that may have been cut off itself reported this outage. `bootEpoch` is 0 if it never heard from the other. */
  unconfirmed: z.object({ outage: count, bootEpoch: count }).optional(),
  /** Set on the alert of a rule, which is sent without waiting for others. */
  isPrompt: z.boolean().optional(),
  /** Set on a copy of the alert `id` for one email recipient, whom the server has deferred. */
  deferred: z.object({ id: alertSchema.shape.id, address: z.string().max(254), sinceMs: count }).optional(),
});
export type QueuedAlert = z.infer<typeof queuedAlertSchema>;

const refusedAlertSchema = alertSchema.extend({ problem: z.string().max(MAX_PROBLEM_CHARACTERS) });
type RefusedAlert = z.infer<typeof refusedAlertSchema>;

export const journalSchema = z.object({
  /** Oldest first. */
  waiting: z.array(queuedAlertSchema).max(MAX_WAITING),
  /** The ids of alerts that were delivered, withdrawn or dropped, each with a logical time that decides which to forget. */
  done: z.array(z.tuple([alertSchema.shape.id, count])).max(MAX_DONE),
  /** The latest alerts that were delivered, oldest first. */
  recent: z.array(alertSchema).max(MAX_RECENT),
  /** The latest alerts that were set aside, oldest first. */
  refused: z.array(refusedAlertSchema).max(MAX_RECENT),
  /** How often each node was reported as down or as back. It is odd while the node is down. */
  outages: z.record(nodeIdSchema, count),
  /** How many alerts the full queue has dropped so far, and how many of those a message has mentioned. */
  dropped: count,
  droppedReported: count,
  /** For a service with a quota: when each of the latest messages was sent, and whether it was a gathered one. */
  sent: z
    .array(z.tuple([count, z.boolean()]))
    .max(MAX_SENT)
    .default([]),
  /** The latest result of sending, in mesh time that never goes back. */
  deliveredMs: count.max(8e15).nullable(),
  failure: z.object({ atMs: count.max(8e15), problem: z.string().max(MAX_PROBLEM_CHARACTERS) }).nullable(),
});
export type Journal = Readonly<z.infer<typeof journalSchema>>;

export const emptyJournal: Journal = {
  waiting: [],
  done: [],
  recent: [],
  refused: [],
  outages: {},
  dropped: 0,
  droppedReported: 0,
  sent: [],
  deliveredMs: null,
  failure: null,
};

/** Adds the alerts that are neither waiting nor done. */
export function enqueue(journal: Journal, alerts: readonly QueuedAlert[]): Journal {
  const known = new Set([...journal.done.map(([id]) => id), ...journal.waiting.map(({ id }) => id)]);
  const fresh = uniqueById(alerts).filter(({ id }) => !known.has(id));
  if (fresh.length === 0) return journal;
  const waiting = [...journal.waiting, ...fresh].sort(byTime);
  const excess = Math.max(waiting.length - MAX_WAITING, 0);
  if (excess === 0) return { ...journal, waiting };
  // Copies for deferred recipients go first, because the other recipients have those alerts.
  const worth = (alert: QueuedAlert) => (alert.deferred === undefined ? urgency(alert) : -1);
  const dropped = waiting.toSorted((a, b) => worth(a) - worth(b)).slice(0, excess);
  return settle({ ...journal, waiting, dropped: journal.dropped + excess }, idsOf(dropped));
}

/** Takes alerts off the queue for good. */
export function settle(journal: Journal, ids: readonly string[]): Journal {
  const time = (journal.done.at(-1)?.[1] ?? 0) + 1;
  const settled = new Set(ids);
  return {
    ...journal,
    waiting: journal.waiting.filter(({ id }) => !settled.has(id)),
    done: latestDone([...journal.done, ...ids.map((id): [string, number] => [id, time])]),
  };
}

/** @param droppedReported the total of dropped alerts when the message was composed */
export function withDelivery(
  journal: Journal,
  { alerts, droppedReported = 0 }: { readonly alerts: readonly Alert[]; readonly droppedReported?: number },
  nowMs: number,
): Journal {
  return {
    ...settle(journal, idsOf(alerts)),
    recent: latestAlerts([...journal.recent, ...alerts]),
    droppedReported: Math.max(journal.droppedReported, droppedReported),
    deliveredMs: nextResultMs(journal, nowMs),
  };
}

/** Takes alerts that the receiver will not accept off the queue, and keeps them for users to see. */
export function withRefusal(journal: Journal, alerts: readonly QueuedAlert[], problem: string): Journal {
  const refused = alerts.map((alert) => ({ ...plainAlert(alert), problem }));
  return { ...settle(journal, idsOf(alerts)), refused: latestRefusals([...journal.refused, ...refused]) };
}

/** A repeated problem changes nothing, so that a long outage causes no writes. */
export function withFailure(journal: Journal, problem: string, nowMs: number): Journal {
  if (problemOf(journal) === problem) return journal;
  return { ...journal, failure: { atMs: nextResultMs(journal, nowMs), problem } };
}

/** Ends a failure that no longer holds anything up. Null would lose to the other holders' copies in a merge. */
export function withoutIdleFailure(journal: Journal, nowMs: number): Journal {
  const isIdle = journal.waiting.length === 0 && problemOf(journal) !== null;
  return isIdle ? withFailure(journal, "", nowMs) : journal;
}

export function withOutage(journal: Journal, node: NodeId, outage: number): Journal {
  return {
    ...journal,
    outages: { ...journal.outages, [node]: Math.max(journal.outages[node] ?? 0, outage) },
  };
}

/** @param members the outages of all other nodes are forgotten */
export function merge(own: Journal, other: Journal, members: readonly NodeId[]): Journal {
  const outages = members.map(
    (node) => [node, Math.max(own.outages[node] ?? 0, other.outages[node] ?? 0)] as const,
  );
  const failures = [own.failure, other.failure].filter((failure) => failure !== null);
  const deliveries = [own.deliveredMs, other.deliveredMs].filter((timeMs) => timeMs !== null);
  const merged: Journal = {
    waiting: [],
    done: latestDone([...own.done, ...other.done]),
    recent: latestAlerts([...own.recent, ...other.recent]),
    refused: latestRefusals([...own.refused, ...other.refused]),
    outages: Object.fromEntries(outages.filter(([, outage]) => outage > 0)),
    dropped: Math.max(own.dropped, other.dropped),
    droppedReported: Math.max(own.droppedReported, other.droppedReported),
    sent: latestSent([...own.sent, ...other.sent]),
    deliveredMs: deliveries.length === 0 ? null : Math.max(...deliveries),
    failure: failures.sort((a, b) => b.atMs - a.atMs || compare(a.problem, b.problem))[0] ?? null,
  };
  return enqueue(merged, [...own.waiting, ...other.waiting]);
}

export const reportSchema = z.object({
  waitingCount: count,
  deliveredMs: journalSchema.shape.deliveredMs,
  problem: z.string().max(MAX_PROBLEM_CHARACTERS).nullable(),
  waiting: z.array(alertSchema).max(MAX_RECENT),
  recent: journalSchema.shape.recent,
  refused: journalSchema.shape.refused,
  /** Only holders know a webhook's format, since it is part of the secret. */
  format: webhookFormatSchema.optional(),
});
/** The part of a journal that users see. */
export type Report = z.infer<typeof reportSchema>;

export function reportOf(journal: Journal, withAlerts: boolean): Report {
  return {
    waitingCount: uniqueById(journal.waiting.map(plainAlert)).length,
    deliveredMs: journal.deliveredMs,
    problem: problemOf(journal),
    waiting: withAlerts ? latestAlerts(journal.waiting) : [],
    recent: withAlerts ? journal.recent : [],
    refused: withAlerts ? journal.refused : [],
  };
}

/** Higher is more urgent. */
export function urgency({ severity }: Pick<Alert, "severity">): number {
  return severitySchema.options.indexOf(severity);
}

/** Leaves out what only the queue needs. A copy for a deferred recipient becomes the original. */
export function plainAlert(queued: QueuedAlert): Alert {
  const { deferred, isPrompt: _isPrompt, unconfirmed: _unconfirmed, ...alert } = queued;
  return { ...alert, id: deferred?.id ?? alert.id };
}

export function idsOf(alerts: readonly Alert[]): string[] {
  return alerts.map(({ id }) => id);
}

export function byTime(a: Alert, b: Alert): number {
  return compare(a.at, b.at) || compare(a.id, b.id);
}

function problemOf({ deliveredMs, failure }: Journal): string | null {
  if (failure === null || failure.problem === "") return null;
  return failure.atMs > (deliveredMs ?? -1) ? failure.problem : null;
}

function nextResultMs({ deliveredMs, failure }: Journal, nowMs: number): number {
  return Math.max(Math.round(nowMs), (deliveredMs ?? 0) + 1, (failure?.atMs ?? 0) + 1);
}

function latestDone(entries: Journal["done"]): Journal["done"] {
  const inOrder = (a: [string, number], b: [string, number]) => a[1] - b[1] || compare(a[0], b[0]);
  return [...new Map(entries.toSorted(inOrder))].sort(inOrder).slice(-MAX_DONE);
}

export function latestSent(entries: Journal["sent"]): Journal["sent"] {
  return [...new Map(entries.toSorted((a, b) => a[0] - b[0] || Number(a[1]) - Number(b[1])))].slice(
    -MAX_SENT,
  );
}

function latestAlerts(alerts: readonly QueuedAlert[]): Alert[] {
  return uniqueById(alerts.map(plainAlert)).sort(byTime).slice(-MAX_RECENT);
}

function latestRefusals(alerts: readonly RefusedAlert[]): RefusedAlert[] {
  return uniqueById(alerts).sort(byTime).slice(-MAX_RECENT);
}

/** Keeps the first alert with each id. */
function uniqueById<T extends Alert>(alerts: readonly T[]): T[] {
  return [...new Map(alerts.toReversed().map((alert) => [alert.id, alert])).values()];
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
