import { sampleNodeId as nodeId } from "@pi-controller/runtime/testing";
import type { MeshEvent } from "@pi-controller/schema";

export { nodeId };

const TIME = "2026-11-21T10:00:00.000Z";

/** Creates the event with this number. Ids increase with the number. */
export function meshEvent(number: number, type = "cluster.node.alive"): MeshEvent {
  return {
    id: `01JD${String(number).padStart(22, "0")}`,
    type,
    timestamp: TIME,
    source: nodeId(0),
    node: nodeId(number % 3),
    correlationId: "test",
    data: { previous: "suspect", bootEpoch: 3, incarnation: number },
  };
}
