import type { GpioView } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import type { GpioClient, ReservationTerms } from "./gpio-client.ts";
import { type HeldReservation, type LeaseOptions, renewLease } from "./lease.ts";
import { type ClientClock, type ClientRandom, hostClock, hostRandom, randomId } from "./time.ts";

export interface HoldOptions extends LeaseOptions {
  /** Called if the pin is taken and the request has joined its queue, as `waitMs` allows. */
  readonly onWaiting?: (view: GpioView) => void;
  readonly clock?: ClientClock;
  readonly random?: ClientRandom;
}

/** A grant must be noticed well within the lease that starts with it. */
const MAX_POLL_MS = 1_000;
const MIN_POLL_MS = 100;
const ATTEMPTS = 3;
const RETRY_MS = 500;

/**
 * Reserves a pin or device, waits in its queue if `waitMs` is set, and renews the lease until it is released or lost.
 *
 * @throws MeshError as `client.gpio.reserve`; DEADLINE_EXCEEDED if the pin did not become free in time; CANCELLED
 * @example
 * const pump = await holdReservation(client, { node, resource: "GPIO17", mode: { kind: "output" } }, {
 *   onLost: (reason) => console.error(`The pump is off: ${reason.message}`),
 * });
 * await pump.write({ level: "high" });
 * await pump.release();
 */
export async function holdReservation(
  client: GpioClient,
  terms: ReservationTerms,
  options: HoldOptions = {},
): Promise<HeldReservation> {
  const { clock = hostClock, random = hostRandom, signal } = options;
  let { view, requestedMs } = await reserveWithRetries(client, terms, { clock, random });
  if (view.state === "waiting") options.onWaiting?.(view);
  while (view.state === "waiting" && !signal?.aborted) {
    const pollMs = Math.max(MIN_POLL_MS, Math.min(MAX_POLL_MS, (view.ttlMs ?? Number.POSITIVE_INFINITY) / 5));
    await pause(clock, pollMs, signal);
    requestedMs = clock.monotonic();
    view = await pollQueue(client, view);
  }
  const { token } = view;
  if (signal?.aborted) {
    await client.gpio.release(view.id, token === null ? {} : { token });
    throw new MeshError("CANCELLED", "The reservation request was cancelled");
  }
  if (token === null) throw new MeshError("INTERNAL", "The peer granted the reservation without a token");
  return renewLease({ gpio: client.gpio, clock }, { view, token, requestedMs }, options);
}

/**
 * Takes over a reservation that you already hold, for example after a restart. Renews it now, and from then on in time.
 *
 * @throws MeshError FAILED_PRECONDITION if it is still in the queue; otherwise as `client.gpio.renew`
 */
export async function keepReservation(
  client: GpioClient,
  view: GpioView,
  options: Omit<HoldOptions, "onWaiting" | "random"> = {},
): Promise<HeldReservation> {
  const { clock = hostClock } = options;
  const { id, token } = view;
  if (token === null) throw new MeshError("FAILED_PRECONDITION", `${view.resource} is still in the queue`);
  const requestedMs = clock.monotonic();
  const { remainingMs } = await client.gpio.renew(id, { token });
  return renewLease(
    { gpio: client.gpio, clock },
    { view: { ...view, remainingMs }, token, requestedMs },
    options,
  );
}

/** Retries with the same idempotency key, so that a lost response does not leave an orphaned reservation. */
async function reserveWithRetries(
  client: GpioClient,
  terms: ReservationTerms,
  { clock, random }: Required<Pick<HoldOptions, "clock" | "random">>,
) {
  const idempotencyKey = `hold-${randomId(random)}`;
  for (let left = ATTEMPTS - 1; ; left--) {
    const requestedMs = clock.monotonic();
    try {
      return { view: await client.gpio.reserve(terms, { idempotencyKey }), requestedMs };
    } catch (error) {
      if (left === 0 || !isUnreachable(error)) throw error;
    }
    await pause(clock, RETRY_MS, undefined);
  }
}

async function pollQueue(client: GpioClient, waiting: GpioView): Promise<GpioView> {
  try {
    return await client.gpio.get(waiting.id);
  } catch (error) {
    // The request keeps its place in the queue while the peer is unreachable.
    if (isUnreachable(error)) return waiting;
    if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
    throw new MeshError("DEADLINE_EXCEEDED", `Timed out waiting for ${waiting.resource} to become free`);
  }
}

function isUnreachable(error: unknown): boolean {
  return error instanceof MeshError && (error.code === "UNAVAILABLE" || error.code === "DEADLINE_EXCEEDED");
}

/** Resolves early when the signal aborts, and never rejects. */
function pause(clock: ClientClock, delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      timer.cancel();
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const timer = clock.setTimer(done, delayMs);
    if (signal?.aborted) done();
    else signal?.addEventListener("abort", done, { once: true });
  });
}
