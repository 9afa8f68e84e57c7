import type { ChannelOptions } from "../contract/index.ts";
import type { AlertsContext } from "../ports.ts";
import type { AlertState } from "../queue/alert-state.ts";
import { enqueue } from "../queue/journal.ts";
import type { ChannelRecord } from "../records.ts";
import type { Condition } from "./conditions.ts";
import { Debouncer } from "./debouncer.ts";
import { newAlert } from "./new-alert.ts";

/** A recovery has to last this many times the channel's delay, so that a problem that comes and goes is reported once. */
const RECOVERY_DELAYS = 5;

export interface ConditionWatchComponents extends Pick<AlertsContext, "clock" | "nodes" | "now"> {
  readonly state: Pick<AlertState, "reported" | "setReported" | "updateJournal">;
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
  ): void {
    const { nodes, now, state } = this.#components;
    const reported = new Set(state.reported(id));
    const wanted = paused ? [] : conditions.filter(({ topic }) => topics.includes(topic));
    const changed = onePerCause(wanted, reported).filter(({ isBad, key }) => isBad !== reported.has(key));
    const ages = this.#debouncer.observe(changed.map((each) => each.id));
    const due = changed.filter((each) => (ages.get(each.id) ?? 0) >= waitMs(each, delaySeconds * 1_000));
    if (due.length === 0) return;
    const alerts = due.map((each) => newAlert({ ...each, node: nodes.self }, each.confirmedMs ?? now()));
    state.updateJournal(id, (journal) => enqueue(journal, alerts));
    state.setReported(id, due);
  }
}

function waitMs({ confirmedMs, graceMs = 0, isBad }: Condition, delayMs: number): number {
  if (confirmedMs !== undefined) return 0;
  return isBad ? Math.max(graceMs, delayMs) : delayMs * RECOVERY_DELAYS;
}

/** Of the warnings with one cause and topic, one is reported, and names the others. */
function onePerCause(conditions: readonly Condition[], reported: ReadonlySet<string>): Condition[] {
  const groups = Map.groupBy(conditions, (each) =>
    each.cause === undefined || each.severity === "critical" ? each : `${each.topic} ${each.cause}`,
  );
  return [...groups.values()].flatMap((group) => {
    const first = group.find(({ key }) => reported.has(key)) ?? group[0];
    if (first === undefined) return [];
    const others = group.filter((each) => each !== first).map(({ title }) => `Also: ${title}`);
    return { ...first, text: [first.text, ...others].join("\n") };
  });
}
