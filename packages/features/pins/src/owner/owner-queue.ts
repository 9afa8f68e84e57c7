import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/**
 * Serialises changes, so that no decision sees a partial one. A backlog over 1,000 means that the disk cannot keep up.
 */
export function ownerQueue(): SerialQueue {
  const refusal = () =>
    new MeshError(
      "RESOURCE_EXHAUSTED",
      "This node is overloaded with reservation changes: try again in a moment",
      { retryAfterMs: 1_000 },
    );
  return new SerialQueue({ maxWaiting: 1_000, refusal });
}
