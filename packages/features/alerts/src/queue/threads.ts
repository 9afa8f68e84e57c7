// A critical alert overtakes all others, except older ones about the same problem: an old all-clear must not be the last word.
import type { Alert } from "../contract/index.ts";
import { alertId } from "../sources/new-alert.ts";

export function isCritical({ severity }: Alert): boolean {
  return severity === "critical";
}

/** Outages have no `thread`, because all nodes derive the same alerts for them. */
export function threadOf({ id, node, thread, topic }: Alert): string {
  return `${node} ${thread ?? (topic === "nodes" ? topic : id)}`;
}

/** The threads that have a critical alert. Each title comes once before any is repeated, so that one flood hides nothing else. */
export function criticalFirst<T extends Alert>(waiting: readonly T[]): T[] {
  const threads = Map.groupBy(waiting, threadOf);
  const critical = waiting.filter(isCritical);
  const upTo = (alert: T) => {
    const thread = threads.get(threadOf(alert)) ?? [];
    return thread.slice(0, thread.indexOf(alert) + 1);
  };
  const distinct = [...Map.groupBy(critical, ({ title }) => title).values()].flatMap((each) =>
    each.slice(0, 1),
  );
  const whole = [...threads.values()].filter((thread) => thread.some(isCritical));
  return [...new Set([...distinct.flatMap(upTo), ...whole.flat()])];
}

/** Copies of the alerts to send again, because a slow message about the same problems may have arrived after them. */
export function lastWords(slow: readonly Alert[], overtaking: readonly Alert[]): Alert[] {
  return [...new Set(slow.map(threadOf))]
    .flatMap((thread) => overtaking.findLast((alert) => threadOf(alert) === thread) ?? [])
    .map((alert) => ({ ...alert, id: alertId("again", alert.id) }));
}
