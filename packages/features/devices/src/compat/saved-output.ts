// The snapshot that an output saves for a power cut, in the format that release 0.3.0 reads and writes.
import type { StoredSnapshot } from "@pi-controller/device-model/snapshot";
import type { SavedPosition } from "../local/output/snapshot.ts";
import type { SavedOutput } from "../local/saved-states.ts";

/** Its times are relative to the save, so they read like those of a process whose clock was at 0 then. */
export function fromSavedOutput({ at, lastStopMs, leftMs, onForMs, ...others }: SavedOutput): StoredSnapshot {
  const data: SavedPosition = { ...others, onSinceMs: -onForMs, timedUntilMs: leftMs };
  return { data, clockOffsetMs: at.uptimeMs, at, lastStopMs };
}

/** @param nowMs the process's monotonic clock at `stamp.at` */
export function toSavedOutput(
  { onSinceMs, pause, timedUntilMs, ...others }: SavedPosition,
  stamp: Pick<SavedOutput, "at" | "lastStopMs">,
  nowMs: number,
): SavedOutput {
  return {
    ...others,
    ...stamp,
    onForMs: nowMs - onSinceMs,
    leftMs: timedUntilMs === undefined ? undefined : timedUntilMs - nowMs,
    pause: pause && { by: pause.by, untilMs: pause.untilMs - nowMs },
  };
}
