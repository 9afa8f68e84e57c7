import { backoffMs } from "@pi-controller/runtime/backoff";
import { MeshError } from "@pi-controller/schema";

/** The state of this page's connection to its peer. Times are monotonic, in ms. */
export interface ConnectionState {
  readonly phase: "connecting" | "connected" | "lost";
  /** When the peer last responded; null if it never has. */
  readonly lastAnswerAt: number | null;
  /** Consecutive failed attempts. */
  readonly failures: number;
  /** When the next attempt is due; null while one is under way or none is needed. */
  readonly retryAt: number | null;
  /** The error message of the last failed attempt. */
  readonly reason: string | null;
  /** Counts reconnections, so that pages know when to reload their data. */
  readonly reconnects: number;
}

export type ConnectionChange =
  | { readonly kind: "attempted" }
  | { readonly kind: "answered"; readonly now: number }
  /** @property chance a random number in [0, 1) */
  | { readonly kind: "failed"; readonly now: number; readonly reason: string; readonly chance: number };

export const initialConnection: ConnectionState = {
  phase: "connecting",
  lastAnswerAt: null,
  failures: 0,
  retryAt: null,
  reason: null,
  reconnects: 0,
};

/** The jitter keeps pages that lost the same peer from all retrying at once. */
const RETRY = { initialMs: 1_000, maximumMs: 5_000, jitterFraction: 0.2 };

export function nextConnection(state: ConnectionState, change: ConnectionChange): ConnectionState {
  if (change.kind === "attempted") return { ...state, retryAt: null };
  if (change.kind === "answered") {
    return {
      phase: "connected",
      lastAnswerAt: change.now,
      failures: 0,
      retryAt: null,
      reason: null,
      reconnects: state.reconnects + (state.phase === "lost" ? 1 : 0),
    };
  }
  const failures = state.failures + 1;
  return {
    ...state,
    phase: "lost",
    failures,
    retryAt: change.now + retryDelayMs(failures, change.chance),
    reason: change.reason,
  };
}

/** The delay before the next attempt: doubles from 1 s up to 5 s, with 20 % jitter. */
export function retryDelayMs(failures: number, chance: number): number {
  return backoffMs(failures, RETRY, { next: () => chance });
}

/** Whether the error means that the peer did not respond, or is unavailable. */
export function isUnreachable(error: unknown): boolean {
  return error instanceof MeshError && ["UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"].includes(error.code);
}
