import { exitCodes } from "./exit-codes.ts";

/**
 * Runs `work` with a signal that Ctrl-C aborts.
 *
 * @param onInterrupt prints what the user should know after an interruption
 * @returns the exit code of `work`, or 130 if it was interrupted
 */
export async function interruptible(
  work: (signal: AbortSignal) => Promise<number>,
  onInterrupt: () => void = () => {},
): Promise<number> {
  const interrupt = new AbortController();
  const abort = () => interrupt.abort();
  process.once("SIGINT", abort);
  try {
    return await work(interrupt.signal);
  } catch (error) {
    if (!interrupt.signal.aborted) throw error;
    onInterrupt();
    return exitCodes.interrupted;
  } finally {
    process.off("SIGINT", abort);
  }
}
