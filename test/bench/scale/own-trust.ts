import { silentLogger } from "@pi-controller/runtime";
import { Trust } from "@pi-controller/trust";
import { SimulatedTrustDisk } from "@pi-controller/trust/testing";
import type { World } from "../../simulation/world/world.ts";

/**
 * The memory that a peer uses for trust statements. A simulation parses each statement once for all peers, which leaves it
 * out of their memory use, so it is parsed again here as a separate process would.
 *
 * @param heapMb collects garbage and returns the heap size
 */
export function trustMb({ clock, founding }: World, heapMb: () => number): number {
  const before = heapMb();
  const store = new SimulatedTrustDisk().create(founding.meshId, structuredClone(founding.envelopes));
  const trust = Trust.load({ clock, logger: silentLogger, store }, { buildDateMs: 0 });
  const takes = heapMb() - before;
  if (trust.view.members.size !== founding.nodes.length) throw new Error("All of them are members");
  return takes;
}
