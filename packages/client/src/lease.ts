import { type ErrorCode, MeshError } from "@pi-controller/schema";
import type { CallOptions } from "./http.ts";
import { meshErrorOf } from "./problem.ts";
import type { ClientClock } from "./time.ts";

interface Components {
  readonly clock: ClientClock;
  /** Resolves when the owner has renewed it. @throws MeshError */
  readonly renew: (call: CallOptions) => Promise<unknown>;
}

interface Options {
  /** Null: it stands until it is given back, and there is nothing to renew. */
  readonly ttlMs: number | null;
  /** When the request was sent whose answer told of the grant. */
  readonly askedMs: number;
  /** What was left of the term, as that answer says. */
  readonly remainingMs: number | null;
  readonly onLost: (reason: MeshError) => void;
}

export interface Lease {
  isHeld(): boolean;
  end(): void;
  /** An error of a request under this lease may say that it is over. */
  judge(error: unknown): void;
}

/** After these there is nothing left to renew, or nobody who may. */
const FINAL: readonly ErrorCode[] = ["ABORTED", "NOT_FOUND", "PERMISSION_DENIED", "UNAUTHENTICATED"];
/** A third of the term leaves room for two renewals that fail. */
const RENEWALS_PER_TERM = 3;
const RETRIES_PER_TERM = 12;
const MIN_WAIT_MS = 50;

/**
 * Renews a lease in time. It ends here no later than at the owner: the term counts from the moment at which the
 * request was sent, when the owner cannot have begun to count yet, by a clock that does not jump.
 */
export function startLease(
  { clock, renew }: Components,
  { ttlMs, askedMs, remainingMs, onLost }: Options,
): Lease {
  const ended = new AbortController();
  /** Why the last renewal failed, when it did. */
  let failure: MeshError | undefined;
  let endsMs = Number.POSITIVE_INFINITY;
  let timer: { cancel(): void } | undefined;

  function end(): void {
    timer?.cancel();
    ended.abort();
  }

  function judge(error: unknown): void {
    const isOver = error instanceof MeshError && (error.code === "ABORTED" || error.code === "NOT_FOUND");
    if (isOver) lose(error);
  }

  function renewAfter(delayMs: number): void {
    timer = clock.setTimer(() => void renewNow(), Math.max(0, delayMs));
  }

  async function renewNow(): Promise<void> {
    if (ended.signal.aborted || ttlMs === null) return;
    const sentMs = clock.monotonic();
    const leftMs = endsMs - sentMs;
    // As after the machine slept: the owner has ended it, and has perhaps given it to somebody else.
    if (leftMs <= 0) return lose(tooLate());
    try {
      await renew({ timeoutMs: Math.min(leftMs, ttlMs / RENEWALS_PER_TERM), signal: ended.signal });
      endsMs = sentMs + ttlMs;
      failure = undefined;
      if (!ended.signal.aborted) renewAfter(ttlMs / RENEWALS_PER_TERM - (clock.monotonic() - sentMs));
    } catch (error) {
      failed(error, ttlMs);
    }
  }

  function failed(error: unknown, ttlMs: number): void {
    if (ended.signal.aborted) return;
    const known = meshErrorOf(error, "Could not renew the lease");
    const leftMs = endsMs - clock.monotonic();
    failure = known;
    if (FINAL.includes(known.code)) return lose(known);
    if (leftMs <= 0) return lose(tooLate());
    const waitMs = Math.max(MIN_WAIT_MS, ttlMs / RETRIES_PER_TERM, known.details.retryAfterMs ?? 0);
    renewAfter(Math.min(waitMs, leftMs));
  }

  function tooLate(): MeshError {
    const why = failure === undefined ? "" : `: ${failure.message}`;
    const options = { cause: failure };
    return new MeshError("DEADLINE_EXCEEDED", `The lease expired before it was renewed${why}`, options);
  }

  function lose(reason: MeshError): void {
    if (ended.signal.aborted) return;
    end();
    onLost(reason);
  }

  if (ttlMs !== null) {
    const leftMs = Math.min(remainingMs ?? ttlMs, ttlMs);
    endsMs = askedMs + leftMs;
    renewAfter(leftMs - (ttlMs * (RENEWALS_PER_TERM - 1)) / RENEWALS_PER_TERM);
  }
  return { isHeld: () => !ended.signal.aborted && clock.monotonic() < endsMs, end, judge };
}
