import type { GpioValue, GpioView } from "@pi-controller/pins/contract";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import type { GpioClient } from "./gpio-client.ts";
import type { HoldOptions } from "./hold-reservation.ts";
import type { CallOptions } from "./http.ts";
import { meshErrorOf } from "./problem.ts";
import type { ClientClock } from "./time.ts";

/** A reservation that is renewed for as long as it is wanted. */
export interface HeldReservation {
  readonly view: GpioView;
  readonly isHeld: boolean;
  /** @throws MeshError FAILED_PRECONDITION when it is not held any more, and as `GpioClient.gpio.write` */
  write(value: GpioValue, call?: CallOptions): Promise<GpioView>;
  /** Stops the renewals and gives it back. @throws MeshError as `GpioClient.gpio.release` */
  release(call?: CallOptions): Promise<void>;
  /** Stops the renewals alone: its lease ends by itself, unless somebody else renews it. `signal` means nothing then. */
  letGo(): void;
}

interface Grant {
  readonly view: GpioView;
  readonly token: string;
  /** When the request was sent whose answer told of it. */
  readonly askedMs: number;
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
export function renewLease(
  { gpio }: GpioClient,
  { view, token, askedMs }: Grant,
  { clock, onLost, signal }: HoldOptions & { readonly clock: ClientClock },
): HeldReservation {
  const { id, remainingMs, ttlMs } = view;
  const ended = new AbortController();
  /** Why the last renewal failed, when it did. */
  let failure: MeshError | undefined;
  let endsMs = Number.POSITIVE_INFINITY;
  let timer: { cancel(): void } | undefined;

  const isHeld = () => !ended.signal.aborted && clock.monotonic() < endsMs;

  function letGo(): void {
    signal?.removeEventListener("abort", releaseInBackground);
    timer?.cancel();
    ended.abort();
  }

  async function release(call?: CallOptions): Promise<void> {
    letGo();
    await gpio.release(id, { token }, call);
  }

  function releaseInBackground(): void {
    if (!isHeld()) return;
    release().catch((error: unknown) => onLost?.(meshErrorOf(error, "Could not release the reservation")));
  }

  async function write(value: GpioValue, call?: CallOptions): Promise<GpioView> {
    if (!isHeld()) throw new MeshError("FAILED_PRECONDITION", "The reservation has ended");
    try {
      return await gpio.write(id, { token, value }, call);
    } catch (error) {
      if (error instanceof MeshError && (error.code === "ABORTED" || error.code === "NOT_FOUND")) lose(error);
      throw error;
    }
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
      const timeoutMs = Math.min(leftMs, ttlMs / RENEWALS_PER_TERM);
      await gpio.renew(id, { token }, { timeoutMs, signal: ended.signal });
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
    letGo();
    onLost?.(reason);
  }

  // One without a term stands until it is given back: there is nothing to renew.
  if (ttlMs !== null) {
    const leftMs = Math.min(remainingMs ?? ttlMs, ttlMs);
    endsMs = askedMs + leftMs;
    renewAfter(leftMs - (ttlMs * (RENEWALS_PER_TERM - 1)) / RENEWALS_PER_TERM);
  }
  if (signal?.aborted) releaseInBackground();
  else signal?.addEventListener("abort", releaseInBackground, { once: true });
  return {
    view,
    get isHeld() {
      return isHeld();
    },
    write,
    release,
    letGo,
  };
}
