import { backoffMs, SingleTimer } from "@pi-controller/runtime";
import { bringUp } from "../granting/bring-up.ts";
import type { OwnerParts } from "../parts.ts";
import type { Reservation } from "../reservation.ts";

/** Short, because an unsafe pin must be made safe as soon as its hardware recovers. */
const BACKOFF = { initialMs: 1_000, maximumMs: 10_000, jitterFraction: 0.2 };

export interface Repairs {
  /** Schedules a retry. */
  needed(): void;
  stop(): void;
}

/**
 * Retries failed hardware and disk work with backoff until it succeeds: making pins safe after a lease or an emergency
 * stop, setting up granted pins, and persisting stops and kept values.
 */
export function ownerRepairs(parts: OwnerParts): Repairs {
  const { registry, releaser, safety, stops, clock, random, enqueue, onFreed } = parts;
  let failures = 0;
  const timer = new SingleTimer(clock, () => enqueue(repair));
  /** The expanders' pins that are being set up outside the owner's queue. */
  const pending = new Set<Reservation>();
  let isStopped = false;

  function needed(): void {
    if (isStopped || timer.isSet) return;
    failures++;
    timer.set(backoffMs(failures, BACKOFF, random));
  }

  /** Hardware first, so that a failing disk cannot keep an output from its safe state. */
  async function repair(): Promise<void> {
    if (isStopped) return;
    await stopOutputs();
    for (const reservation of registry.all()) {
      if (reservation.phase !== "setting-up") continue;
      if (reservation.isOnExpander) bringUpInBackground(reservation);
      else await bringUpAgain(reservation);
    }
    await storeRefused();
    const ended = registry.all().filter(({ phase }) => phase === "ended");
    // Removes those that are now safe and whose records can be deleted.
    await releaser.finish(releaser.begin(ended, "expired", ""));
    // Even if nothing ended: the failed write may have been the grant to the next queued request.
    await onFreed();
    if (!timer.isSet && pending.size === 0) failures = 0;
  }

  async function stopOutputs(): Promise<void> {
    const isDue = ({ pin }: Reservation) =>
      pin.needsSafeState || (stops.current !== undefined && !pin.isStopped);
    const unsafe = registry.driven().filter((each) => each.phase === "held" && isDue(each));
    if ((await safety.makeSafe(unsafe, "stopped")).length > 0) needed();
  }

  async function storeRefused(): Promise<void> {
    try {
      await stops.storeLatched();
      if (stops.isDocumentChanged) await stops.repair();
      await parts.records.catchUp(registry.all());
    } catch {
      // The failure was reported when it first occurred, and the lease file stands in meanwhile.
      needed();
    }
  }

  /** Looking for a missing board takes seconds, which requests for other pins must not wait for. */
  function bringUpInBackground(reservation: Reservation): void {
    if (pending.has(reservation)) return;
    pending.add(reservation);
    void bringUpAgain(reservation).finally(() => {
      pending.delete(reservation);
      if (!timer.isSet && pending.size === 0) failures = 0;
    });
  }

  async function bringUpAgain(reservation: Reservation): Promise<void> {
    try {
      if (!(await bringUp(parts, reservation)) && reservation.phase === "setting-up") needed();
    } catch {
      // The fault was reported when it first occurred.
      needed();
    }
  }

  return {
    needed,
    stop() {
      isStopped = true;
      timer.cancel();
    },
  };
}
