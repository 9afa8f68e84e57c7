import { exitCodeOf, exitCodes } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";

/** A node that restarts is back by then. */
const AWAY_FOR_MS = 60_000;

/**
 * For what is asked again and again: while the node is away for a moment, the answer is the one before.
 *
 * @param latest answer, if there is one already
 * @throws what `ask` throws, when there is no answer yet, the node stays away, or something else is wrong
 */
export function patient<T>(ask: () => Promise<T>, latest?: T): () => Promise<T> {
  let known = latest;
  let heardMs = performance.now();
  return async () => {
    try {
      known = await ask();
      heardMs = performance.now();
      return known;
    } catch (error) {
      const isAway = error instanceof MeshError && exitCodeOf(error.code) === exitCodes.unreachable;
      if (known === undefined || !isAway || performance.now() - heardMs > AWAY_FOR_MS) throw error;
      return known;
    }
  };
}
