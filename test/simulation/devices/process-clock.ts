import type { Clock } from "@pi-controller/runtime";

/** Each process has a monotonic clock of its own. */
export function startingAtZero(clock: Clock): Clock {
  const startMs = Math.floor(clock.monotonic());
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic() - startMs,
    setTimer: (...timer) => clock.setTimer(...timer),
  };
}
