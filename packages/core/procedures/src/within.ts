import { type Clock, unlessLate } from "@pi-controller/runtime";
import { type ErrorCode, MeshError } from "@pi-controller/schema";

/**
 * Waits for something that may never end, as a call of a driver whose hardware hangs.
 *
 * @throws what `work` rejects with, or MeshError of the code, else UNAVAILABLE, after `timeoutMs`
 */
export function within<T>(
  clock: Clock,
  timeoutMs: number,
  what: string,
  work: Promise<T>,
  code: ErrorCode = "UNAVAILABLE",
): Promise<T> {
  return unlessLate(clock, timeoutMs, work, async () => {
    throw new MeshError(code, `${what} did not end within ${timeoutMs} ms`);
  });
}
