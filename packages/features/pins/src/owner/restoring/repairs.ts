import { backoffMs, SingleTimer } from "@pi-controller/runtime";
import { bringUp } from "../granting/bring-up.ts";
import type { OwnerParts } from "../parts.ts";
import type { Reservation } from "../reservation.ts";

/** A pin that is not safe has to be as soon as its hardware works again. */
const BACKOFF = { initialMs: 1_000, maximumMs: 10_000, jitterFraction: 0.2 };

export interface Repairs {
  /** Something is to be tried again. */
  needed(): void;
  stop(): void;
}

/**
 * Tries again what hardware or disk did not do: pins of leases that are over and are not safe, outputs that an
 * emergency stop could not stop, pins of grants that could not be set up, stops that the disk did not take. Until it works, the more slowly the longer
 * it does not.
 */
export function ownerRepairs(parts: OwnerParts): Repairs {
  const { registry, endings, safety, stops, clock, random, enqueue, onFreed } = parts;
  let failures = 0;
  const timer = new SingleTimer(clock, () => enqueue(repair));
  let isStopped = false;

  function needed(): void {
    if (isStopped || timer.isSet) return;
    failures++;
    timer.set(backoffMs(failures, BACKOFF, random));
  }

  /** Hardware first: a disk that still refuses keeps no output from its safe state. */
  async function repair(): Promise<void> {
    if (isStopped) return;
    await stopOutputs();
    for (const reservation of registry.all()) {
      if (reservation.phase === "setting-up") await bringUpAgain(reservation);
    }
    await storeStops();
    const ended = registry.all().filter(({ phase }) => phase === "ended");
    // Those that are safe on the disk, too, are gone after this.
    await endings.finish(endings.begin(ended, "expired", ""));
    // Also without an end: that the next in line gets a pin may be what could not be written down.
    await onFreed();
    if (!timer.isSet) failures = 0;
  }

  async function stopOutputs(): Promise<void> {
    if (stops.current === undefined) return;
    const unsafe = registry.driven().filter(({ pin, phase }) => phase === "held" && !pin.isStopped);
    if ((await safety.makeSafe(unsafe, "stopped")).length > 0) needed();
  }

  async function storeStops(): Promise<void> {
    try {
      await stops.storeLatched();
    } catch {
      // The user who set the stop was told; it stands until a restart, and after one, too, once this works.
      needed();
    }
  }

  async function bringUpAgain(reservation: Reservation): Promise<void> {
    try {
      if (!(await bringUp(parts, reservation)) && reservation.phase === "setting-up") needed();
    } catch {
      // Its fault was told when it was first seen.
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
