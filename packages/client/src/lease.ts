import type { GpioValue, GpioView } from "@pi-controller/pins/contract";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import type { CallOptions } from "./call-options.ts";
import type { GpioClient } from "./gpio-client.ts";
import { meshErrorOf } from "./problem.ts";
import type { ClientClock } from "./time.ts";

/** A reservation that is renewed automatically. */
export interface HeldReservation {
  readonly view: GpioView;
  readonly isHeld: boolean;
  /** @throws MeshError FAILED_PRECONDITION if it is no longer held; otherwise as `client.gpio.write` */
  write(value: GpioValue, call?: CallOptions): Promise<GpioView>;
  /** Stops renewing and releases it. @throws MeshError as `client.gpio.release` */
  release(call?: CallOptions): Promise<void>;
  /** Stops renewing without releasing it: the lease expires unless somebody else renews it. `signal` has no effect afterwards. */
  letGo(): void;
}

export interface LeaseOptions {
  /** Aborting it releases the reservation, or leaves the queue. */
  readonly signal?: AbortSignal;
  /**
   * Called at most once, when the reservation ends without having been released here. That is no later than the lease may have
   * expired, even if the peer is unreachable. Also called if the release after `signal` fails; the reservation then lasts until
   * its lease expires.
   */
  readonly onLost?: (reason: MeshError) => void;
}

interface LeaseComponents {
  readonly gpio: Pick<GpioClient["gpio"], "release" | "renew" | "write">;
  readonly clock: ClientClock;
}

interface Grant {
  readonly view: GpioView;
  readonly token: string;
  /** Monotonic time at which the request that returned `view` was sent. */
  readonly requestedMs: number;
}

/** Errors after which another renewal cannot succeed. */
const FINAL: readonly ErrorCode[] = ["ABORTED", "NOT_FOUND", "PERMISSION_DENIED", "UNAUTHENTICATED"];
/** Renewing after a third of the term leaves room for two renewals that fail. */
const RENEWALS_PER_TERM = 3;
const RETRIES_PER_TERM = 12;
const MIN_WAIT_MS = 50;

/** Starts renewing a granted reservation. The methods of the result also work when they are detached from it. */
export function renewLease(
  components: LeaseComponents,
  grant: Grant,
  options: LeaseOptions,
): HeldReservation {
  const lease = new Lease(components, grant, options);
  lease.start();
  return {
    view: grant.view,
    get isHeld() {
      return lease.isHeld;
    },
    write: (value, call) => lease.write(value, call),
    release: (call) => lease.release(call),
    letGo: () => lease.stop(),
  };
}

/**
 * Renews a lease in time. It expires here no later than at the pin's owner, because each term counts from when its request was
 * sent, which is before the owner starts counting, and on a monotonic clock.
 */
class Lease {
  readonly #gpio: LeaseComponents["gpio"];
  readonly #clock: ClientClock;
  readonly #grant: Grant;
  readonly #options: LeaseOptions;
  readonly #stopped = new AbortController();
  #expiresMs = Number.POSITIVE_INFINITY;
  #timer: { cancel(): void } | undefined;
  /** The error of the last renewal, if it failed. */
  #failure: MeshError | undefined;

  constructor({ clock, gpio }: LeaseComponents, grant: Grant, options: LeaseOptions) {
    this.#gpio = gpio;
    this.#clock = clock;
    this.#grant = grant;
    this.#options = options;
  }

  get isHeld(): boolean {
    return !this.#stopped.signal.aborted && this.#clock.monotonic() < this.#expiresMs;
  }

  start(): void {
    const { remainingMs, ttlMs } = this.#grant.view;
    // A reservation without a term lasts until it is released, and needs no renewals.
    if (ttlMs !== null) {
      const leftMs = Math.min(remainingMs ?? ttlMs, ttlMs);
      this.#expiresMs = this.#grant.requestedMs + leftMs;
      this.#renewAfter(leftMs - (ttlMs * (RENEWALS_PER_TERM - 1)) / RENEWALS_PER_TERM);
    }
    const { signal } = this.#options;
    if (signal?.aborted) this.#onAbort();
    else signal?.addEventListener("abort", this.#onAbort, { once: true });
  }

  stop(): void {
    this.#options.signal?.removeEventListener("abort", this.#onAbort);
    this.#timer?.cancel();
    this.#stopped.abort();
  }

  async release(call?: CallOptions): Promise<void> {
    const { token, view } = this.#grant;
    this.stop();
    await this.#gpio.release(view.id, { token }, call);
  }

  async write(value: GpioValue, call?: CallOptions): Promise<GpioView> {
    if (!this.isHeld) throw new MeshError("FAILED_PRECONDITION", "The reservation has ended");
    const { token, view } = this.#grant;
    try {
      return await this.#gpio.write(view.id, { token, value }, call);
    } catch (error) {
      if (error instanceof MeshError && (error.code === "ABORTED" || error.code === "NOT_FOUND"))
        this.#lose(error);
      throw error;
    }
  }

  readonly #onAbort = (): void => {
    if (!this.isHeld) return;
    this.release().catch((error: unknown) =>
      this.#options.onLost?.(meshErrorOf(error, "Could not release the reservation")),
    );
  };

  #renewAfter(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#clock.setTimer(() => void this.#renew(), Math.max(0, delayMs));
  }

  async #renew(): Promise<void> {
    const { token, view } = this.#grant;
    const { id, ttlMs } = view;
    const { signal } = this.#stopped;
    if (signal.aborted || ttlMs === null) return;
    const sentMs = this.#clock.monotonic();
    const leftMs = this.#expiresMs - sentMs;
    // For example after the machine was suspended. The owner may have given the pin to somebody else by now.
    if (leftMs <= 0) return this.#expire();
    // Renewals may overlap: a slow one is not given up, and a lost one does not delay the next.
    this.#renewAfter(Math.min(ttlMs / RENEWALS_PER_TERM, leftMs));
    try {
      await this.#gpio.renew(id, { token }, { timeoutMs: ttlMs, signal });
      this.#expiresMs = Math.max(this.#expiresMs, sentMs + ttlMs);
      this.#failure = undefined;
    } catch (error) {
      if (!signal.aborted) this.#retry(meshErrorOf(error, "Could not renew the lease"), ttlMs);
    }
  }

  #retry(failure: MeshError, ttlMs: number): void {
    const leftMs = this.#expiresMs - this.#clock.monotonic();
    this.#failure = failure;
    if (FINAL.includes(failure.code)) return this.#lose(failure);
    if (leftMs <= 0) return this.#expire();
    const waitMs = Math.max(MIN_WAIT_MS, ttlMs / RETRIES_PER_TERM, failure.details.retryAfterMs ?? 0);
    this.#renewAfter(Math.min(waitMs, leftMs));
  }

  #expire(): void {
    const cause = this.#failure;
    const reason = cause === undefined ? "" : `: ${cause.message}`;
    this.#lose(
      new MeshError("DEADLINE_EXCEEDED", `The lease expired before it was renewed${reason}`, { cause }),
    );
  }

  #lose(reason: MeshError): void {
    if (this.#stopped.signal.aborted) return;
    this.stop();
    this.#options.onLost?.(reason);
  }
}
