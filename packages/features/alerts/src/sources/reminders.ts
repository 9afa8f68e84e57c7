import { lastedText } from "@pi-controller/schema";
import type { ChannelRecord } from "../channels/channel-store.ts";
import type { AlertsContext } from "../ports.ts";
import type { AlertState, SavedAlarm } from "../queue/alert-state.ts";
import { enqueue } from "../queue/journal.ts";
import { alertId, newAlert } from "./new-alert.ts";

/** After a start, rules get this long to end the alarms whose causes went away meanwhile. */
const SETTLE_MS = 30_000;
/** Later reminders are spaced out, or one alarm would use up a quota such as ntfy.sh's 250 messages a day. */
const SLOW_DOWN = { afterIntervals: 10, intervalMs: 30 * 60_000 };

export interface RemindersComponents extends Pick<AlertsContext, "clock" | "newId" | "nodes" | "now"> {
  readonly state: Pick<AlertState, "alarms" | "setAlarms" | "updateJournal">;
}

/** Repeats the alarms that ask for it. The time of the last reminder is saved together with the queue. */
export class Reminders {
  readonly #components: RemindersComponents;
  readonly #settledMs: number;

  constructor(components: RemindersComponents) {
    this.#components = components;
    this.#settledMs = components.clock.monotonic() + SETTLE_MS;
  }

  tick(channels: readonly ChannelRecord[]): void {
    const { clock, now, state } = this.#components;
    if (clock.monotonic() < this.#settledMs) return;
    const nowMs = now();
    const due = state.alarms.filter((alarm) => isDue(alarm, nowMs));
    if (due.length === 0) return;
    const listening = channels.filter(({ paused, topics }) => !paused && topics.includes("rules"));
    state.setAlarms(
      state.alarms.map((alarm) => (due.includes(alarm) ? { ...alarm, remindedMs: nowMs } : alarm)),
    );
    for (const alarm of due) this.#remind(alarm, listening, nowMs);
  }

  #remind(alarm: SavedAlarm, channels: readonly ChannelRecord[], nowMs: number): void {
    const { newId, nodes, state } = this.#components;
    const age = nowMs > alarm.raisedMs ? `${lastedText((nowMs - alarm.raisedMs) / 1_000)} ago` : "earlier";
    const reminder = newAlert(
      {
        ...alarm,
        id: alertId("reminder", newId()),
        topic: "rules",
        title: `Reminder: ${alarm.title}`,
        text: `It began ${age}, with this message:\n${alarm.text}`,
        node: nodes.self,
        thread: alertId(alarm.key),
      },
      nowMs,
    );
    for (const { id } of channels) {
      state.updateJournal(id, (journal) => {
        // Reminders must not pile up while the receiver is down.
        const isPending = journal.waiting.some(
          ({ deferred, thread }) => !deferred && thread === reminder.thread,
        );
        return isPending ? journal : enqueue(journal, [reminder]);
      });
    }
  }
}

function isDue(
  { cleared, raisedMs, remindEverySeconds, remindedMs = raisedMs }: SavedAlarm,
  nowMs: number,
): boolean {
  if (cleared !== undefined || remindEverySeconds === undefined) return false;
  const intervalMs = remindEverySeconds * 1_000;
  const isOld = Math.abs(remindedMs - raisedMs) >= SLOW_DOWN.afterIntervals * intervalMs;
  // A clock that was set back must not silence it until the old time returns.
  return Math.abs(nowMs - remindedMs) >= Math.max(intervalMs, isOld ? SLOW_DOWN.intervalMs : 0);
}
