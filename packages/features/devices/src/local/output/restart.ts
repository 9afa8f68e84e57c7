// Output state that survives a restart. Times that end in `Ms` are on the process's monotonic clock, unless they say
// otherwise.
import type { Actor } from "@pi-controller/device-model";
import { type DeviceSettings, MAX_DURATION_SECONDS, settingDefaults } from "../../contract/index.ts";
import type { DeviceRecord } from "../../records.ts";
import { type DriverComponents, timestamp } from "../driver.ts";
import type { SavedOutput } from "../saved-states.ts";
import { isOn, type OutputValue, restingValue } from "../signals.ts";
import { fullValue, maxOnMsOf, type Position } from "./position.ts";

type Components = Pick<DriverComponents, "clock" | "machineTime" | "now" | "reservations" | "saved">;

/** A virtual switch exists to remember its state. */
export function afterRestartOf({
  afterRestart,
  pulseMs,
  virtual,
}: DeviceSettings): NonNullable<DeviceSettings["afterRestart"]> {
  return afterRestart ?? (virtual === true && pulseMs === undefined ? "last" : settingDefaults.afterRestart);
}

/**
 * An output's position when its node starts. Time limits keep running while the node is down.
 *
 * @param lastStopMs the latest emergency stop, in ms since 1970
 */
export function positionAfterRestart(
  components: Components,
  record: DeviceRecord,
  lastStopMs: number,
): Position {
  const afterRestart = afterRestartOf(record.settings);
  const saved = components.saved.get(record.id).output;
  const nowMs = components.clock.monotonic();
  const fresh = (value: OutputValue, type: Actor["type"]): Position => {
    return { value, onSinceMs: nowMs, changedBy: { type }, changedAt: timestamp(components.now()) };
  };
  const resting = restingValue(record.settings);
  if (afterRestart === "off") return fresh(resting, "restart");
  if (saved === undefined) return fresh(afterRestart === "on" ? fullValue(record) : resting, "restart");
  if (lastStopMs > saved.lastStopMs && record.settings.virtual !== true) return fresh(resting, "stop");

  const savedMs = nowMs - elapsedSince(saved.at, clocksOf(components));
  const onSinceMs = isOn(saved) ? savedMs - saved.onForMs : nowMs;
  const { changedAt, changedBy, lastLevel, leftMs, value } = saved;
  const timedUntilMs = leftMs === undefined ? undefined : savedMs + leftMs;
  const position: Position =
    afterRestart === "on"
      ? { ...fresh(fullValue(record), "restart"), onSinceMs }
      : { value, lastLevel, onSinceMs, timedUntilMs, changedBy, changedAt };
  const endMs = Math.min(onSinceMs + maxOnMsOf(record.settings), position.timedUntilMs ?? Infinity);
  return isOn(position) && endMs <= nowMs ? fresh(resting, "timer") : position;
}

/** Persists the position to restore after a restart. */
export class PositionSaver {
  /** Resolves once the latest position is saved. Never rejects. */
  saved: Promise<void> = Promise.resolve();
  readonly #components: Components;
  readonly #id: string;
  #position: Position | undefined;

  constructor(components: Components, { id }: DeviceRecord) {
    this.#components = components;
    this.#id = id;
  }

  /** Saves a position if it differs from the last. */
  update(position: Position): void {
    const last = this.#position;
    if (last?.value === position.value && last.timedUntilMs === position.timedUntilMs) return;
    this.#position = position;
    this.saved = this.#save(() => this.#position);
  }

  /** Drops a save that has not begun, and lets the next update save in any case. */
  reset(): void {
    this.#position = undefined;
  }

  /** Saves a position that is off, whatever happens meanwhile. */
  saveOff(position: Position): void {
    this.saved = this.#save(() => position);
  }

  async #save(current: () => Position | undefined): Promise<void> {
    const { clock, reservations, saved } = this.#components;
    // If that is unknown, any stop counts as later, which is the safe side.
    const lastStopMs = await reservations.lastStopMs().catch(() => 0);
    const latest = current();
    if (latest === undefined) return;
    const { onSinceMs, timedUntilMs, ...position } = latest;
    const nowMs = clock.monotonic();
    const leftMs = timedUntilMs === undefined ? undefined : timedUntilMs - nowMs;
    const at = clocksOf(this.#components);
    await saved.saveOutput(this.#id, { ...position, onForMs: nowMs - onSinceMs, leftMs, at, lastStopMs });
  }
}

function clocksOf({ machineTime, now }: Components): SavedOutput["at"] {
  return { wallMs: now(), bootId: machineTime.bootId, uptimeMs: machineTime.uptimeMs() };
}

/** If the wall clock has gone back across a reboot, the time is unknown, and taken to exceed every limit. */
function elapsedSince(then: SavedOutput["at"], now: SavedOutput["at"]): number {
  const elapsedMs = then.bootId === now.bootId ? now.uptimeMs - then.uptimeMs : now.wallMs - then.wallMs;
  return elapsedMs >= 0 ? elapsedMs : MAX_DURATION_SECONDS * 1_000;
}
