import type { ClientClock } from "../time.ts";

/** Must end by itself, and at once when its signal aborts. A rejection counts as undefined. */
type Attempt<T> = (signal: AbortSignal) => Promise<T | undefined>;

/** A running node on a LAN answers within a few ms. */
const HEAD_START_MS = 300;

/** Finds the first URL that passes a check. The checks overlap, so that a silent node does not hold up the others. */
export function firstPassing(
  clock: ClientClock,
  urls: readonly string[],
  check: (url: string, signal: AbortSignal) => Promise<boolean>,
  headStartMs = HEAD_START_MS,
): Promise<string | undefined> {
  const attemptAt = (url: string) => async (signal: AbortSignal) =>
    (await check(url, signal)) ? url : undefined;
  return firstResult(clock, headStartMs, urls.map(attemptAt));
}

/** Starts each attempt when the previous one has failed or has had its head start. The first result ends all others. */
export function firstResult<T>(
  clock: ClientClock,
  headStartMs: number,
  attempts: readonly Attempt<T>[],
): Promise<T | undefined> {
  const untried = [...attempts];
  const running = new Set<AbortController>();
  let headStart: { cancel(): void } | undefined;
  return new Promise((resolve) => {
    async function tryNext(): Promise<void> {
      headStart?.cancel();
      const attempt = untried.shift();
      if (attempt === undefined) return running.size === 0 ? resolve(undefined) : undefined;
      headStart = clock.setTimer(() => void tryNext(), headStartMs);
      const lost = new AbortController();
      running.add(lost);
      const result = await attempt(lost.signal).catch(() => undefined);
      running.delete(lost);
      if (result === undefined) return tryNext();
      headStart.cancel();
      untried.length = 0;
      for (const other of running) other.abort();
      resolve(result);
    }
    void tryNext();
  });
}
