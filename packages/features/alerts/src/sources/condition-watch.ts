import type { ChannelRecord } from "../channels/channel-store.ts";
import type { ChannelOptions } from "../contract/index.ts";
import type { AlertsContext } from "../ports.ts";
import type { AlertState } from "../queue/alert-state.ts";
import { enqueue, type Journal } from "../queue/journal.ts";
import type { Condition } from "./conditions.ts";
import { Debouncer } from "./debouncer.ts";
import { newAlert } from "./new-alert.ts";

/** A recovery has to last this many times the channel's delay, so that a problem that comes and goes is reported once. */
const RECOVERY_DELAYS = 5;
/** How long the other holders leave a mesh-wide problem to the first. They track it too, so that any of them can end it. */
const STANDBY_MS = 2 * 60_000;

export interface ConditionWatchComponents extends Pick<AlertsContext, "clock" | "nodes" | "now"> {
  readonly state: Pick<AlertState, "journal" | "reported" | "setReported" | "updateJournal">;
}

/** Reports to one channel when problems begin and end. */
export class ConditionWatch {
  readonly #components: ConditionWatchComponents;
  readonly #debouncer: Debouncer;

  constructor(components: ConditionWatchComponents) {
    this.#components = components;
    this.#debouncer = new Debouncer(components.clock);
  }

  tick(
    { delaySeconds, id, paused, topics }: ChannelOptions & Pick<ChannelRecord, "id">,
    conditions: readonly Condition[],
    isFirstHolder: () => boolean,
  ): void {
    const { nodes, now, state } = this.#components;
    const reported = new Set(state.reported(id));
    const wanted = paused ? [] : conditions.filter(({ topic }) => topics.includes(topic));
    const changed = wanted.filter(({ isBad, key }) => isBad !== reported.has(key));
    const ages = this.#debouncer.observe(changed.map((each) => each.id));
    const due = changed.filter((each) => {
      const standbyMs = each.isMeshWide && !isFirstHolder() ? STANDBY_MS : 0;
      return (ages.get(each.id) ?? 0) >= waitMs(each, delaySeconds * 1_000) + standbyMs;
    });
    if (due.length === 0) return;
    const news = onePerCause(due.filter((each) => !isAlreadyTold(state.journal(id), each)));
    const alerts = news.map((each) => ({
      ...newAlert({ ...each, node: nodes.self }, each.confirmedMs ?? now()),
      ...(each.isPrompt === true && { isPrompt: true }),
    }));
    state.updateJournal(id, (journal) => enqueue(journal, alerts));
    state.setReported(id, due);
  }
}

function waitMs({ confirmedMs, graceMs = 0, isBad }: Condition, delayMs: number): number {
  if (confirmedMs !== undefined) return 0;
  return isBad ? Math.max(graceMs, delayMs) : delayMs * RECOVERY_DELAYS;
}

/** Whether another holder has queued or sent this news about a mesh-wide problem. */
function isAlreadyTold({ recent, waiting }: Journal, { isMeshWide, thread, title }: Condition): boolean {
  return (
    isMeshWide === true &&
    [...recent, ...waiting].findLast((alert) => alert.thread === thread)?.title === title
  );
}

/** Of the warnings with one cause and topic, the first names the others. */
function onePerCause(conditions: readonly Condition[]): Condition[] {
  const groups = Map.groupBy(conditions, (each) =>
    each.cause === undefined || each.isMeshWide || each.severity === "critical"
      ? each
      : `${each.topic} ${each.cause}`,
  );
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    return { ...first, text: [first.text, ...others.map(({ title }) => `Also: ${title}`)].join("\n") };
  });
}
