// Emergency stops in a restore and a replacement, which must not start outputs that somebody has stopped.
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { listStops, stopAllPins, stopPins } from "../contract/index.ts";
import type { SavedStops } from "./saved-pins.ts";

/** Lists the mesh-wide stop among the names of nodes, with none of which it can clash. */
const MESH = "(mesh)";

export async function compareStops(
  saved: SavedStops,
  { calls, context, occasion, successorOf }: PartRestoreRequest,
): Promise<PartComparison> {
  // With new keys each node carries its own stop over, and the owner may have cleared it since.
  if (occasion !== "restore" && occasion !== "replacement") return { names: [], differences: [] };
  const current = await calls.call(listStops, {}, context);
  const differences = saved.flatMap(({ node, reason }): Difference[] => {
    const about = {
      name: node?.name ?? MESH,
      change: "Stop its outputs",
      caveat: ", so its outputs come back only when you clear the stop and continue",
    };
    if (node === null)
      return current.mesh.length > 0
        ? []
        : [{ ...about, apply: () => calls.call(stopAllPins, { reason }, context) }];
    const id = successorOf(node.id, node.name);
    if (id === undefined) return [{ ...about, problem: `${node.name} is no longer in the mesh` }];
    if (current.nodes.some((each) => each.node === id && each.stops.length > 0)) return [];
    return [{ ...about, apply: () => calls.call(stopPins, { id, reason }, context) }];
  });
  return { names: saved.map(({ node }) => node?.name ?? MESH), differences };
}
