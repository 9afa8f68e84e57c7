import { exitCodes } from "./exit-codes.ts";

/**
 * Does something that goes on until Ctrl-C.
 *
 * @param onInterrupt says what the user should know then
 * @returns the exit code of `work`, or that of a program that was interrupted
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
