import { VirtualClock, watchThreadWork } from "@pi-controller/runtime/testing";

const MAX_STEP_MS = 100;
/** Work that takes longer than this is taken to hang. */
const MAX_WAIT_MS = 3_600_000;

const isUsingThreads = watchThreadWork();

/** A virtual clock that stands still while files or signatures are worked on, so that a slow machine causes no timeout. */
export function createTestClock(startMs: number | undefined): VirtualClock {
  return new VirtualClock({ ...(startMs !== undefined && { startMs }), settle });
}

/** Runs after every timer, so it uses callbacks, which cost less than `node:timers/promises`. */
function settle(): Promise<void> {
  return new Promise((resolve) => {
    const check = (): void => {
      if (isUsingThreads()) setTimeout(check, 1);
      else resolve();
    };
    setImmediate(check);
  });
}

/**
 * Advances the clock in growing steps until `work` has settled.
 *
 * @throws what `work` throws; Error if it is still pending after an hour of virtual time
 */
export async function advanceUntil<Result>(clock: VirtualClock, work: Promise<Result>): Promise<Result> {
  const progress = { isSettled: false };
  void Promise.allSettled([work]).then(() => Object.assign(progress, { isSettled: true }));
  const deadlineMs = clock.monotonic() + MAX_WAIT_MS;
  for (let stepMs = 0; !progress.isSettled; stepMs = Math.min(stepMs + 1, MAX_STEP_MS)) {
    if (clock.monotonic() > deadlineMs) throw new Error("Still pending after an hour of virtual time");
    await clock.advance(stepMs);
  }
  return work;
}
