import type { GpioStreamStatus } from "@pi-controller/client";
import type { GpioChange } from "@pi-controller/pins/contract";

/** The state received from one node's stream of pin changes. */
export interface LiveLevels {
  /** The latest change of each pin, by BCM number. Cleared on reconnection. */
  readonly last: ReadonlyMap<number, GpioChange>;
  /** Newest first, bounded. */
  readonly recent: readonly GpioChange[];
  /** The number of changes skipped because the page, the network or the kernel was too slow. */
  readonly coalesced: number;
  readonly link: GpioStreamStatus["state"];
  /** Why the stream was closed permanently, or null. */
  readonly problem: string | null;
  /** Why the peer cannot reach the node that has the pins, or null if it can. */
  readonly interrupted: string | null;
  /** Incremented whenever changes may have been missed, so that the pins are reloaded. */
  readonly gaps: number;
}

export const noLevels: LiveLevels = {
  last: new Map(),
  recent: [],
  coalesced: 0,
  link: "connecting",
  problem: null,
  interrupted: null,
  gaps: 0,
};

const MAX_RECENT = 40;

/** Applies changes, given oldest first. */
export function withChanges(
  levels: LiveLevels,
  changes: readonly GpioChange[],
  coalesced: number,
): LiveLevels {
  const last = new Map(levels.last);
  for (const change of changes) last.set(change.gpio, change);
  const recent = [...changes.slice(-MAX_RECENT).toReversed(), ...levels.recent].slice(0, MAX_RECENT);
  return { ...levels, last, recent, coalesced: levels.coalesced + coalesced };
}

/** Applies a new stream status. Levels from before a disconnection may be stale, so they are dropped. */
export function withLink(levels: LiveLevels, status: GpioStreamStatus): LiveLevels {
  const link = status.state;
  const problem = status.state === "closed" ? (status.error?.message ?? null) : null;
  if (link !== "live" || levels.link === "live") return { ...levels, link, problem };
  return { ...levels, link, problem, interrupted: null, last: new Map(), gaps: levels.gaps + 1 };
}

/** Records that the node has become unreachable, or reachable again. */
export function withInterruption(levels: LiveLevels, interrupted: boolean, reason: string): LiveLevels {
  if (interrupted) return { ...levels, interrupted: reason };
  if (levels.interrupted === null) return levels;
  return { ...levels, interrupted: null, last: new Map(), gaps: levels.gaps + 1 };
}
