// Pure decisions about an output. Times that end in `Ms` are on the process's monotonic clock, unless they say otherwise.
import type { Actor } from "@pi-controller/device-model";
import { MeshError, problemText } from "@pi-controller/schema";
import { type DeviceSettings, type DeviceValue, MAX_DURATION_SECONDS } from "../contract/index.ts";
import type { DeviceRecord } from "../records.ts";
import type { SavedOutput } from "./saved-states.ts";
import { isOn, type OutputValue, restingValue } from "./signals.ts";

export interface OutputCommand {
  readonly value: DeviceValue;
  readonly forSeconds?: number | undefined;
}

/** Where an output stands, and why. */
export interface Position {
  readonly value: OutputValue;
  /** The latest value other than off, before this one. */
  readonly lastLevel?: number | undefined;
  /** When it last went from off to on. */
  readonly onSinceMs: number;
  /** When a timed command ends. */
  readonly timedUntilMs?: number | undefined;
  readonly changedBy?: Actor | undefined;
  readonly changedAt?: string | undefined;
}

/** One instant by the monotonic clock and as a timestamp. */
export interface Moment {
  readonly nowMs: number;
  readonly at: string;
}

/** The latest value other than off. */
export function lastLevelOf({ lastLevel, value }: Position): number | undefined {
  return value === null || value === 0 ? lastLevel : value;
}

export function fullValue({ channels }: DeviceRecord): number {
  return channels[0]?.max ?? 1;
}

/** When the output has to turn itself off. Repeating a command does not extend a pulse or the longest time on. */
export function deadlineOf(
  { maxOnSeconds, pulseMs }: DeviceSettings,
  position: Position,
): number | undefined {
  const limitMs = pulseMs ?? (maxOnSeconds ?? Infinity) * 1_000;
  const deadlineMs = Math.min(position.onSinceMs + limitMs, position.timedUntilMs ?? Infinity);
  return isOn(position) && deadlineMs !== Infinity ? deadlineMs : undefined;
}

/** The position after a move to `value`. The cause changes only if the value does. */
export function moved(from: Position, value: OutputValue, actor: Actor, { at, nowMs }: Moment): Position {
  const cause = value === from.value ? from : { changedBy: actor, changedAt: at };
  const { changedAt, changedBy } = cause;
  const onSinceMs = isOn(from) ? from.onSinceMs : nowMs;
  return { value, lastLevel: lastLevelOf(from), onSinceMs, changedBy, changedAt };
}

/**
 * The value that a command asks for. `on` returns a dimmer to its last level.
 *
 * @throws MeshError INVALID_ARGUMENT that names the field
 */
export function targetOf(
  record: DeviceRecord,
  { forSeconds, value }: OutputCommand,
  current: Position,
): number {
  const { kind } = record.settings;
  const on = (kind === "dimmer" ? lastLevelOf(current) : undefined) ?? fullValue(record);
  const words = { on, off: 0, toggle: isOn(current) ? 0 : on };
  const target = typeof value === "number" ? value : words[value];
  if (kind === "switch" && target !== 0 && target !== 1)
    throw invalid("value", "must be on, off, toggle, 0 or 1");
  if (!(target >= 0 && target <= fullValue(record))) {
    throw invalid("value", `must be on, off, toggle or a number from 0 to ${fullValue(record)}`);
  }
  if (forSeconds === undefined) return target;
  if (!(forSeconds > 0 && forSeconds <= MAX_DURATION_SECONDS)) {
    throw invalid("forSeconds", `must be more than 0 and at most ${MAX_DURATION_SECONDS}`);
  }
  if (value === "off" || value === 0)
    throw invalid("forSeconds", "must be left out when turning a device off");
  return target;
}

export interface Restart extends Moment {
  readonly saved: SavedOutput | undefined;
  readonly clocks: SavedOutput["at"];
  /** In ms since 1970. */
  readonly lastStopMs: number;
}

/** Where an output goes when its node starts. Time limits keep running while the node is down. */
export function positionAfterRestart(record: DeviceRecord, restart: Restart): Position {
  const { at, clocks, lastStopMs, nowMs, saved } = restart;
  const { afterRestart = "off" } = record.settings;
  const fresh = (value: OutputValue, type: Actor["type"]): Position => {
    return { value, onSinceMs: nowMs, changedBy: { type }, changedAt: at };
  };
  const resting = restingValue(record.settings);
  if (afterRestart === "off") return fresh(resting, "restart");
  if (saved === undefined) return fresh(afterRestart === "on" ? fullValue(record) : resting, "restart");
  if (lastStopMs > saved.lastStopMs) return fresh(resting, "stop");

  const savedMs = nowMs - elapsedSince(saved.at, clocks);
  const onSinceMs = isOn(saved) ? savedMs - saved.onForMs : nowMs;
  const { changedAt, changedBy, lastLevel, leftMs, value } = saved;
  const position: Position =
    afterRestart === "on"
      ? { ...fresh(fullValue(record), "restart"), onSinceMs }
      : {
          value,
          lastLevel,
          onSinceMs,
          timedUntilMs: leftMs === undefined ? undefined : savedMs + leftMs,
          changedBy,
          changedAt,
        };
  return (deadlineOf(record.settings, position) ?? Infinity) > nowMs ? position : fresh(resting, "timer");
}

/** If the wall clock has gone back across a reboot, the time is unknown, and taken to exceed every limit. */
function elapsedSince(then: SavedOutput["at"], now: SavedOutput["at"]): number {
  const elapsedMs = then.bootId === now.bootId ? now.uptimeMs - then.uptimeMs : now.wallMs - then.wallMs;
  return elapsedMs >= 0 ? elapsedMs : MAX_DURATION_SECONDS * 1_000;
}

function invalid(field: string, message: string): MeshError {
  const fields = [{ field, message }];
  return new MeshError("INVALID_ARGUMENT", `Invalid command: ${problemText(fields)}`, { fields });
}
