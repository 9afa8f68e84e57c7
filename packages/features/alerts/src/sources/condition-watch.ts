import type { ChannelOptions } from "../contract/index.ts";
import type { AlertsContext } from "../ports.ts";
import type { AlertState } from "../queue/alert-state.ts";
import { enqueue } from "../queue/journal.ts";
import type { ChannelRecord } from "../records.ts";
import { CLUSTER_KEY_PREFIX } from "./conditions.ts";
import { Debouncer } from "./debouncer.ts";
import { newAlert } from "./new-alert.ts";
import type { Occurrence } from "./occurrences.ts";

/** A recovery has to last this many times the channel's delay, so that a problem that comes and goes is reported once. */
const RECOVERY_DELAYS = 5;

export interface ConditionWatchComponents extends Pick<AlertsContext, "clock" | "nodes" | "now"> {
  readonly state: Pick<AlertState, "reported" | "setReported" | "updateJournal">;
}

/** Reports to one channel when this node's own problems begin and end. */
export class ConditionWatch {
  readonly #components: ConditionWatchComponents;
  readonly #debouncer: Debouncer;

  constructor(components: ConditionWatchComponents) {
    this.#components = components;
    this.#debouncer = new Debouncer(components.clock);
  }

  tick(
    { delaySeconds, id, paused, topics }: ChannelOptions & Pick<ChannelRecord, "id">,
    conditions: readonly Occurrence[],
  ): void {
    const { nodes, now, state } = this.#components;
    const reported = new Set(state.reported(id));
    const changed = conditions.filter(
      ({ isBad, key, topic }) => !paused && topics.includes(topic) && isBad === !reported.has(key),
    );
    const keyOf = ({ isBad, key }: Occurrence) => `${key} ${isBad}`;
    const ages = this.#debouncer.observe(changed.map(keyOf));
    const delayOf = ({ graceMs = 0, isBad }: Occurrence): number =>
      isBad ? Math.max(graceMs, delaySeconds * 1_000) : delaySeconds * 1_000 * RECOVERY_DELAYS;
    const due = changed.filter(
      (each) => each.confirmedMs !== undefined || (ages.get(keyOf(each)) ?? 0) >= delayOf(each),
    );
    if (due.length === 0) return;
    const alerts = due.map((condition) => {
      const recovery = {
        severity: "info",
        title: condition.recoveryTitle,
        text: condition.recoveryText ?? "",
      } as const;
      const fields = { ...condition, ...(condition.isBad ? {} : recovery) };
      return newAlert({ ...fields, node: nodes.self }, condition.confirmedMs ?? now());
    });
    state.updateJournal(id, (journal) => enqueue(journal, alerts));
    // Devices that were deleted drop out here.
    const stillBad = conditions.filter((each) => reported.has(each.key) !== due.includes(each));
    // After a restart, a cluster's checks are absent until they have run.
    const unchecked = [...reported].filter(
      (key) => key.startsWith(CLUSTER_KEY_PREFIX) && !conditions.some((each) => each.key === key),
    );
    state.setReported(id, [...stillBad.map(({ key }) => key), ...unchecked]);
  }
}
