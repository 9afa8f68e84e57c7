import { abortable, type Clock, errorMessage, sleep, unlessLate } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

interface KeepLeaseComponents {
  readonly clock: Clock;
  /** @returns for how long the lease is valid, counted from this call. @throws MeshError ABORTED if it has ended */
  readonly renew: (timeoutMs: number) => Promise<number>;
  /** Receives the new end of the lease, on the monotonic clock. */
  readonly onRenewed: (validUntilMs: number) => void;
}

/** Fractions of the TTL. A renewal has the middle half, which is enough to move to another node. The last quarter is for the command to stop. */
const RENEW_WITH_LEFT = 3 / 4;
const GIVE_UP_WITH_LEFT = 1 / 4;
const RETRY_AFTER = 1 / 30;

/**
 * Renews a lease until it is lost, or so nearly over that its holder must stop.
 *
 * @returns why it could not be kept
 * @throws the signal's reason
 */
export async function keepLease(
  { clock, onRenewed, renew }: KeepLeaseComponents,
  lease: { readonly ttlMs: number; readonly validUntilMs: number },
  signal: AbortSignal,
): Promise<string> {
  const { ttlMs } = lease;
  let { validUntilMs } = lease;
  const timeUntil = (fractionLeft: number) => validUntilMs - ttlMs * fractionLeft - clock.monotonic();
  const late = () => Promise.reject(new MeshError("DEADLINE_EXCEEDED", "The node did not respond in time"));
  let problem: string | undefined;
  for (;;) {
    const pauseMs = problem === undefined ? timeUntil(RENEW_WITH_LEFT) : ttlMs * RETRY_AFTER;
    await sleep(clock, Math.min(pauseMs, timeUntil(GIVE_UP_WITH_LEFT)), signal);
    const leftMs = timeUntil(GIVE_UP_WITH_LEFT);
    if (leftMs <= 0) return problem ?? "pictl was not running when the lease was due for renewal";
    const sentAtMs = clock.monotonic();
    try {
      const validForMs = await abortable(unlessLate(clock, leftMs, renew(Math.ceil(leftMs)), late), signal);
      validUntilMs = sentAtMs + validForMs;
      problem = undefined;
      onRenewed(validUntilMs);
    } catch (error) {
      signal.throwIfAborted();
      problem = errorMessage(error);
      if (error instanceof MeshError && error.code === "ABORTED") return problem;
    }
  }
}
