import type { Lease } from "@pi-controller/locks";

/** One grant of a lock, as its client saw it. Times are on the world's monotonic clock. */
export interface Holding {
  readonly lease: Lease;
  readonly requestedMs: number;
  readonly grantedMs: number;
  /** Until when the client may act as the holder. Renewals raise it, and a release lowers it. */
  untilMs: number;
  /** The number of its last note that was acknowledged; 0 without one. */
  notes: number;
}

/** A note names the lease that wrote it, and counts that lease's notes from 1. */
export function noteOf({ token }: Lease, number: number): string {
  return `${token}/${number}`;
}

/** Describes how two grants of one lock were valid at the same time, if they were. */
export function overlapOf(one: Holding, other: Holding): string | undefined {
  const fromMs = Math.max(one.grantedMs, other.grantedMs);
  const untilMs = Math.min(one.untilMs, other.untilMs);
  if (fromMs >= untilMs) return undefined;
  return `tokens ${one.lease.token} and ${other.lease.token} both hold it from ${fromMs.toFixed()} to ${untilMs.toFixed()} ms`;
}

/** Describes how the token of `later` fails to be higher, if that grant did come after `earlier`. */
export function tokenFallOf(earlier: Holding, later: Holding): string | undefined {
  const [before, after] = [earlier.lease.token, later.lease.token];
  if (before === after) return `token ${after} was granted twice`;
  // A grant that had expired when it arrived, as on a paused peer, may have been made at any time since it was requested.
  const madeAfterMs = later.untilMs > later.grantedMs ? later.grantedMs : later.requestedMs;
  return earlier.grantedMs < madeAfterMs && after < before
    ? `token ${after} was granted after ${before}`
    : undefined;
}

/** Describes how `reader` missed the acknowledged note of `writer`, if its token is higher and it did. */
export function lostNoteOf(writer: Holding, reader: Holding): string | undefined {
  if (writer.notes === 0 || reader.lease.token <= writer.lease.token) return undefined;
  const { note = "", token } = reader.lease;
  const [seenToken = 0, seenNumber = 0] = note.split("/").map(Number);
  if ((seenToken - writer.lease.token || seenNumber - writer.notes) >= 0) return undefined;
  return `token ${token} came with the note "${note}", although "${noteOf(writer.lease, writer.notes)}" was acknowledged`;
}
