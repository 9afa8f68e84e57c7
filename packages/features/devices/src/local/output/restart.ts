// `afterRestart`: what an output saves for it, and where the output starts. Times that end in `Ms` are on the process's
// monotonic clock, unless they say otherwise.

import type { Actor } from "@pi-controller/device-model";
import { followResume, type Outage, type Snapshot } from "@pi-controller/device-model/snapshot";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { DeviceSettings } from "../../contract/index.ts";
import { afterRestartOf, keepsOwnState } from "../../kinds/unattended.ts";
import type { DeviceRecord } from "../../records.ts";
import { type DriverComponents, timestamp } from "../driver.ts";
import type { SavedOutput } from "../saved-states.ts";
import { isOn, type OutputValue, restingValue } from "../signals.ts";
import type { Command } from "./decision.ts";
import type { Intent } from "./intent.ts";
import type { OutputPin } from "./output-pin.ts";
import { fullValue, maxOnMsOf, moved, type Position } from "./position.ts";
import { pauseOf, readSavedPosition, type SavedPosition } from "./snapshot.ts";

type Components = Pick<DriverComponents, "clock" | "now" | "saved" | "snapshots">;
type Pin = Pick<OutputPin, "position" | "switchedMs" | "usedMs">;

/** Finds an output's position after a restart. If that depends on the length of an outage, the output rests until the time is known. */
export class PositionRestorer {
  readonly #components: Components;
  readonly #onResume: (position: Position) => void;
  #unfollow: Unsubscribe | undefined;

  /** @param onResume called with the position that had to wait for the time */
  constructor(components: Components, onResume: (position: Position) => void) {
    this.#components = components;
    this.#onResume = onResume;
  }

  /** The position to start with. Call it once the snapshots know of the latest emergency stop. */
  begin(record: DeviceRecord): Position {
    const saved = this.#components.saved.get(record.id).output;
    const afterRestart = afterRestartOf(record.settings);
    const resting = restingValue(record.settings);
    this.cancel();
    if (afterRestart === "off" || saved === undefined)
      return this.#fresh(afterRestart === "on" ? fullValue(record) : resting, "restart");
    let first = this.#fresh(resting, "restart");
    const settle = (position: Position): void => {
      if (this.#unfollow === undefined) first = position;
      else this.#onResume(position);
    };
    const snapshot = this.#components.snapshots.open({ ...saved, data: saved });
    const outage = (): Outage => relevantOutage(snapshot.outage(), record, saved);
    this.#unfollow = followResume({ ...snapshot, outage }, "wanted", {
      onContinue: () => settle(this.#continued(record, snapshot)),
      onDrop: () => settle(this.#fresh(resting, "stop")),
    });
    return first;
  }

  /** Drops the position that waits for the time. */
  cancel(): void {
    this.#unfollow?.();
    this.#unfollow = undefined;
  }

  /** Time limits keep running while the node is down. An outage that the clocks cannot measure exceeds them all. */
  #continued(record: DeviceRecord, snapshot: Snapshot): Position {
    const nowMs = this.#components.clock.monotonic();
    const resting = this.#fresh(restingValue(record.settings), "timer");
    const { pause: _pause, ...saved }: SavedPosition = readSavedPosition(snapshot) ?? resting;
    const wanted =
      afterRestartOf(record.settings) === "on" ? this.#fresh(fullValue(record), "restart") : saved;
    if (!isOn(saved)) return { ...wanted, onSinceMs: nowMs };
    const endMs = Math.min(saved.onSinceMs + maxOnMsOf(record.settings), wanted.timedUntilMs ?? Infinity);
    const isOver = snapshot.outage().lengthMs === Infinity ? endMs < Infinity : endMs <= nowMs;
    return isOver ? resting : { ...wanted, onSinceMs: saved.onSinceMs };
  }

  #fresh(value: OutputValue, type: Actor["type"]): Position {
    const { clock, now } = this.#components;
    return { value, onSinceMs: clock.monotonic(), changedBy: { type }, changedAt: timestamp(now()) };
  }
}

/** Leaves out what does not concern this output, so that a freezer does not wait for the clock. */
function relevantOutage(outage: Outage, record: DeviceRecord, saved: SavedOutput): Outage {
  return {
    // An old card ends only `last`, whose value `OutputController.distrustCard` erases.
    cause: outage.cause === "old-card" ? "power-cut" : outage.cause,
    lengthMs: dependsOnTime(record, saved) ? outage.lengthMs : 0,
    wasStopped: record.settings.virtual !== true && outage.wasStopped,
  };
}

/** Whether an output that was on may have been due to go off during an outage. */
function dependsOnTime({ settings }: DeviceRecord, saved: SavedOutput): boolean {
  const afterRestart = afterRestartOf(settings);
  if (!isOn(saved)) return false;
  // One rule opens a valve, and another closes it at a time that may have passed. A freezer is better off running meanwhile.
  const mayEndByRule =
    saved.changedBy?.type === "rule" && settings.virtual !== true && settings.class !== "cooler";
  return (
    maxOnMsOf(settings) < Infinity ||
    (afterRestart === "last" && (saved.timedUntilMs !== undefined || mayEndByRule))
  );
}

/**
 * How long a cooler is known to have been off when its driver starts. A boot resets the header's pins, but no expander or plug.
 * Without a boot, the output guard may have kept a pin on until now.
 */
export function restBeforeStartMs(
  { machineTime, saved }: Pick<DriverComponents, "machineTime" | "saved">,
  { id, settings }: DeviceRecord,
): number {
  // An output that starts off does not save at each start, so it may have run since the boot.
  if (afterRestartOf(settings) === "off") return 0;
  const isOnHeader = settings.gpio !== undefined && settings.expander === undefined;
  const { bootId = machineTime.bootId } = saved.get(id).output?.at ?? {};
  return settings.class === "cooler" && isOnHeader && bootId !== machineTime.bootId
    ? machineTime.uptimeMs()
    : 0;
}

/** Persists the position to restore after a restart. */
export class PositionSaver {
  /** Resolves once the latest position is saved. Never rejects. */
  saved: Promise<void> = Promise.resolve();
  readonly #components: Components;
  readonly #id: string;
  #position: SavedPosition | undefined;
  #canWait = false;

  constructor(components: Components, { id }: DeviceRecord) {
    this.#components = components;
    this.#id = id;
  }

  /** Saves what a restart needs, if that has changed. */
  update(intent: Intent, pin: Pin, settings: DeviceSettings): void {
    const last = this.#position;
    const position = this.#toSave(intent, pin, settings);
    if (position === undefined) return;
    // While the output waits, the saved start of its limit can only be too early, which is safe until it goes on.
    const isCounting = isOn(position) && isOn(pin.position) && maxOnMsOf(settings) < Infinity;
    const isSame =
      last?.value === position.value &&
      last.timedUntilMs === position.timedUntilMs &&
      (!isCounting || last.onSinceMs === position.onSinceMs);
    const canWait = isRoutine(position, settings);
    if (isSame && last.pause?.untilMs === position.pause?.untilMs && (canWait || !this.#canWait)) return;
    this.#position = position;
    this.#canWait = canWait;
    this.saved = this.#save(() => this.#position, canWait);
  }

  /** Drops a save that has not begun, and lets the next update save in any case. */
  reset(): void {
    this.#position = undefined;
  }

  /** Saves a position that is off, whatever happens meanwhile. */
  saveOff(position: Position): void {
    this.saved = this.#save(() => position);
  }

  #toSave(intent: Intent, pin: Pin, settings: DeviceSettings): SavedPosition | undefined {
    const { clock, saved } = this.#components;
    const latest = pauseOf(intent.commands);
    const pause = latest !== undefined && latest.untilMs > clock.monotonic() ? latest : undefined;
    if (afterRestartOf(settings) !== "off" || (pause !== undefined && keepsOwnState(settings)))
      return { ...positionToRestore(intent, pin), pause };
    // An output that starts off writes only for a person's pause, because a rule may pause it all day.
    const resting = { ...pin.position, value: restingValue(settings) };
    if (pause !== undefined && pause.by.type !== "rule") return { ...resting, pause };
    return (this.#position ?? saved.get(this.#id).output)?.pause === undefined ? undefined : resting;
  }

  async #save(current: () => SavedPosition | undefined, canWait = false): Promise<void> {
    const { saved, snapshots } = this.#components;
    // If that is unknown, any stop counts as later, which is the safe side.
    const lastStopMs = await snapshots.lastStopMs().catch(() => 0);
    const latest = current();
    if (latest === undefined) return;
    const { at, clockOffsetMs } = snapshots.stamp(latest);
    const { isDueOff } = saved.get(this.#id).output ?? {};
    await saved.saveOutput(this.#id, { ...latest, at, clockOffsetMs, lastStopMs, isDueOff }, canWait);
  }
}

/** A rule may switch a light all day, which is not worth a write to the card each time. */
function isRoutine({ changedBy, pause }: SavedPosition, settings: DeviceSettings): boolean {
  const isAutomatic = changedBy?.type === "rule" || changedBy?.type === "timer";
  return (
    isAutomatic && pause === undefined && settings.class === "light" && settings.afterRestart === undefined
  );
}

/** Only a command is restored. A thermostat may be gone after the restart, so its output is saved as off. */
function positionToRestore({ commands, thermostat }: Intent, pin: Pin): Position {
  const { latest, rest } = commands;
  const { position } = pin;
  if (thermostat !== undefined || latest === undefined) return { ...position, value: rest.value };
  const endMs = latest.sinceMs + latest.forMs;
  // The command may still be waiting for a dead time.
  const moment = { nowMs: latest.sinceMs, at: timestamp(latest.givenAtMs) };
  const commanded = moved(position, latest.value, latest.by, moment);
  const onSinceMs = limitStartOf(latest, pin);
  // The output may have been on already, for a rule whose suspension must not drop this command.
  const changedBy = isOn(latest) ? latest.by : commanded.changedBy;
  return { ...commanded, changedBy, onSinceMs, timedUntilMs: endMs === Infinity ? undefined : endMs };
}

/** From when a restart counts the maximum on-time. That is moved back by the time on before a block paused the output. */
function limitStartOf(
  { isApplied, restores, sinceMs }: Command,
  { position, switchedMs, usedMs }: Pin,
): number {
  if (isOn(position)) return position.onSinceMs - usedMs;
  if (restores !== undefined && !isApplied) return restores.onSinceMs;
  return usedMs > 0 ? switchedMs - usedMs : sinceMs;
}
