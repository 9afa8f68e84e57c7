import { type Clock, unlessLate } from "@pi-controller/runtime";
import { type ErrorCode, MeshError } from "@pi-controller/schema";

/**
 * Waits for work that may hang, such as a call to a hardware driver.
 *
 * @throws what `work` rejects with, or a MeshError with `code` after `timeoutMs`
 */
export function within<T>(
  clock: Clock,
  timeoutMs: number,
  what: string,
  work: Promise<T>,
  code: ErrorCode = "UNAVAILABLE",
): Promise<T> {
  return unlessLate(clock, timeoutMs, work, async () => {
    throw new MeshError(code, `${what} timed out after ${timeoutMs} ms`);
  });
}
