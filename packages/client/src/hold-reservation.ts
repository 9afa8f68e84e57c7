import type { GpioView } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import type { GpioClient, ReservationTerms } from "./gpio-client.ts";
import { type HeldReservation, renewLease } from "./lease.ts";
import { type ClientClock, type ClientRandom, hostClock, hostRandom } from "./time.ts";

export interface HoldOptions {
  /** Gives it back when it aborts; while it waits in line, leaves the line. */
  readonly signal?: AbortSignal;
  /**
   * It is not held any more though nobody here gave it back: nothing that is written arrives. Called once at most,
   * and at the latest when the lease may have ended, whether the peer can be reached or not. Called too when
   * `signal` had it given back and the peer could not be told: it stands until the lease ends.
   */
  readonly onLost?: (reason: MeshError) => void;
  /** It is taken, and stands in line now, as `waitMs` asked for. */
  readonly onWaiting?: (view: GpioView) => void;
  readonly clock?: ClientClock;
  readonly random?: ClientRandom;
}

/** Its turn is noticed within this time, and well within the lease that starts with it. */
const MAX_POLL_MS = 1_000;
const MIN_POLL_MS = 100;
const ATTEMPTS = 3;
const RETRY_MS = 500;

/**
 * Reserves a pin or device, waits for its turn where `waitMs` asks for that, and renews the lease until it is given
 * back or lost.
 *
 * @throws MeshError as `GpioClient.gpio.reserve`; DEADLINE_EXCEEDED when its turn did not come; CANCELLED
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
  let { view, askedMs } = await reserved(client, terms, { clock, random });
  if (view.state === "waiting") options.onWaiting?.(view);
  while (view.state === "waiting" && !signal?.aborted) {
    const pollMs = Math.max(MIN_POLL_MS, Math.min(MAX_POLL_MS, (view.ttlMs ?? Number.POSITIVE_INFINITY) / 5));
    await pause(clock, pollMs, signal);
    askedMs = clock.monotonic();
    view = await turnOf(client, view);
  }
  const { token } = view;
  if (signal?.aborted) {
    await client.gpio.release(view.id, token === null ? {} : { token });
    throw new MeshError("CANCELLED", "The reservation is no longer wanted");
  }
  if (token === null) throw new MeshError("INTERNAL", "The peer granted the reservation without a token");
  return renewLease(client, { view, token, askedMs }, { ...options, clock });
}

/**
 * Renews the lease of a reservation that one holds already, at once and from then on in time, as after a program or a
 * page was started anew.
 *
 * @throws MeshError FAILED_PRECONDITION when it still waits in line, and as `GpioClient.gpio.renew`
 */
export async function keepReservation(
  client: GpioClient,
  view: GpioView,
  options: Omit<HoldOptions, "onWaiting" | "random"> = {},
): Promise<HeldReservation> {
  const { clock = hostClock } = options;
  const { id, token } = view;
  if (token === null) throw new MeshError("FAILED_PRECONDITION", `${view.resource} is still in the queue`);
  const askedMs = clock.monotonic();
  const { remainingMs } = await client.gpio.renew(id, { token });
  return renewLease(client, { view: { ...view, remainingMs }, token, askedMs }, { ...options, clock });
}

/** Asks again where no answer came: by its key the same grant is found, which would stand unknown otherwise. */
async function reserved(
  client: GpioClient,
  terms: ReservationTerms,
  { clock, random }: Required<Pick<HoldOptions, "clock" | "random">>,
) {
  const idempotencyKey = newKey(random);
  for (let left = ATTEMPTS - 1; ; left--) {
    const askedMs = clock.monotonic();
    try {
      return { view: await client.gpio.reserve(terms, { idempotencyKey }), askedMs };
    } catch (error) {
      if (left === 0 || !isOutOfReach(error)) throw error;
    }
    await pause(clock, RETRY_MS, undefined);
  }
}

async function turnOf(client: GpioClient, waiting: GpioView): Promise<GpioView> {
  try {
    return await client.gpio.get(waiting.id);
  } catch (error) {
    // The place in line stands while the link is away.
    if (isOutOfReach(error)) return waiting;
    if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
    throw new MeshError("DEADLINE_EXCEEDED", `${waiting.resource} was not free in time`);
  }
}

function isOutOfReach(error: unknown): boolean {
  return error instanceof MeshError && (error.code === "UNAVAILABLE" || error.code === "DEADLINE_EXCEEDED");
}

/** Ends early when the signal aborts; rejects never. */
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

/** No secret: it only has to differ from the other keys of the same user within ten minutes. */
function newKey(random: ClientRandom): string {
  const word = () => Math.floor(random.next() * 2 ** 32).toString(36);
  return `hold-${word()}${word()}${word()}`;
}
