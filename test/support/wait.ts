/** The default deadline. It only catches what never happens, so a busy machine must not reach it. */
export const PATIENCE_MS = 120_000;
const MIN_PAUSE_MS = 50;
const MAX_PAUSE_MS = 200;

/**
 * Polling takes CPU time from the programs that a test is waiting for, so the pause grows with the wait. It stays short under a
 * tight deadline, which may be checking a latency.
 */
function pauseMs(waitedMs: number, withinMs: number): number {
  return Math.max(MIN_PAUSE_MS, Math.min(waitedMs / 10, withinMs / 100, withinMs - waitedMs, MAX_PAUSE_MS));
}

/**
 * Polls until `condition` gives something other than undefined or false.
 *
 * @param options.withinMs the deadline; only tests in `test/timed` may pass a shorter one than the default
 * @param options.everyMs a fixed pause between polls, for measuring a time or catching a brief state
 */
export async function waitFor<T>(
  what: string,
  condition: () => T | Promise<T>,
  { withinMs = PATIENCE_MS, everyMs }: { readonly withinMs?: number; readonly everyMs?: number } = {},
): Promise<Exclude<T, undefined | false | null>> {
  const startedMs = performance.now();
  let lastError: unknown;
  for (;;) {
    try {
      const result = await condition();
      if (result !== undefined && result !== false && result !== null) {
        return result as Exclude<T, undefined | false | null>;
      }
      lastError = undefined;
    } catch (error) {
      lastError = error;
    }
    const waitedMs = performance.now() - startedMs;
    if (waitedMs > withinMs) {
      // The summary at the end of a test run shows no causes.
      const reason = lastError instanceof Error ? `\n${lastError.message}` : "";
      throw new Error(`Not within ${withinMs} ms: ${what}${reason}`, { cause: lastError });
    }
    await new Promise((wake) => setTimeout(wake, everyMs ?? pauseMs(waitedMs, withinMs)));
  }
}

/** Error codes for timeouts and outages, which any request can get on a busy machine. */
const TRANSIENT_CODES: readonly unknown[] = ["UNAVAILABLE", "DEADLINE_EXCEEDED"];

/** Repeats an idempotent call of the SDK for up to two minutes while it fails with a transient error. Throws any other at once. */
export async function retryTransient<T>(call: () => Promise<T>): Promise<T> {
  const attempt = async () => {
    const [result] = await Promise.allSettled([call()]);
    if (result.status === "rejected" && TRANSIENT_CODES.includes(result.reason?.code)) throw result.reason;
    return result;
  };
  const result = await waitFor("the peer answers", attempt, { everyMs: 250 });
  if (result.status === "rejected") throw result.reason;
  return result.value;
}
