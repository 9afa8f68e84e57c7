import { SingleTimer } from "@pi-controller/runtime";
import { overdue } from "../../ledger/overdue.ts";
import type { BaseParts } from "../base-parts.ts";
import { type Endings, finishAll } from "./endings.ts";

/** Looks again after this long at the latest: timers do not take the longest terms. */
const MAX_WAIT_MS = 3_600_000;

interface Parts extends Pick<BaseParts, "registry" | "clock" | "machineTime" | "enqueue" | "onFreed"> {
  readonly endings: Endings;
}

export interface Expiry {
  start(): void;
  stop(): void;
  /** To be called when an end may have come closer. What is overdue ends at once. */
  look(): void;
}

/**
 * One timer for the next end of all leases, waits and watchdogs. A renewal or a write only ever puts an end off, so it
 * costs no timer: the old one goes off, finds nothing, and is set anew.
 */
export function leaseExpiry(parts: Parts): Expiry {
  const { registry, clock, machineTime, endings, enqueue } = parts;
  const timer = new SingleTimer(clock, look);
  let isRunning = false;

  function look(): void {
    if (!isRunning) return;
    timer.cancel();
    const nowMs = machineTime.uptimeMs();
    const { ended, nextMs } = overdue(registry.standing(), nowMs);
    if (nextMs !== null) timer.set(Math.min(nextMs - nowMs, MAX_WAIT_MS));
    const begun = ended.flatMap(({ id, reason }) => {
      const reservation = registry.get(id);
      return reservation === undefined ? [] : [endings.begin([reservation], reason, "owner")];
    });
    if (begun.length > 0) enqueue(() => finishAll(parts, begun));
  }

  return {
    look,
    start() {
      isRunning = true;
      look();
    },
    stop() {
      isRunning = false;
      timer.cancel();
    },
  };
}
