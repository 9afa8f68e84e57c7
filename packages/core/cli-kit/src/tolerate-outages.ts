import { MeshError } from "@pi-controller/schema";
import { exitCodeOf, exitCodes } from "./exit-codes.ts";

/** Long enough for a node to restart. */
const MAX_OUTAGE_MS = 60_000;

/**
 * Wraps a request that is polled: while the node is briefly unreachable, it returns the previous answer.
 *
 * @param latest the previous answer, if there is one
 * @throws the request's error if there is no previous answer, the node stays unreachable, or the error has another cause
 */
export function tolerateOutages<T>(request: () => Promise<T>, latest?: T): () => Promise<T> {
  let known = latest;
  let answeredAtMs = performance.now();
  return async () => {
    try {
      known = await request();
      answeredAtMs = performance.now();
      return known;
    } catch (error) {
      const isUnreachable = error instanceof MeshError && exitCodeOf(error.code) === exitCodes.unreachable;
      if (known === undefined || !isUnreachable || performance.now() - answeredAtMs > MAX_OUTAGE_MS)
        throw error;
      return known;
    }
  };
}
