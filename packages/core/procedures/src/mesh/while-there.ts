import { MeshError, type NodeId } from "@pi-controller/schema";
import type { MeshNodes } from "./mesh-nodes.ts";

/** Whether a node is believed to be away: nobody waits for it. */
export function isGone(nodes: Pick<MeshNodes, "stateOf">, node: NodeId): boolean {
  const state = nodes.stateOf(node);
  return state === "dead" || state === "left";
}

/**
 * Asks another node for as long as it is believed to be there. Where the cable is cut nothing tells that no answer will
 * come, but membership finds out within seconds: the caller need not wait until their time is over.
 *
 * @param ask aborts when its signal does
 * @param signal the caller's
 * @throws MeshError UNAVAILABLE when the node went away meanwhile: it may have done what it was asked; else what `ask` throws
 */
export async function whileThere<T>(
  nodes: MeshNodes,
  node: NodeId,
  ask: (signal: AbortSignal) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const gone = new AbortController();
  const unsubscribe = nodes.observe((changed) => {
    if (changed === node && isGone(nodes, node)) gone.abort();
  });
  if (isGone(nodes, node)) gone.abort();
  try {
    return await ask(signal === undefined ? gone.signal : AbortSignal.any([signal, gone.signal]));
  } catch (error) {
    if (!gone.signal.aborted || signal?.aborted === true) throw error;
    throw new MeshError(
      "UNAVAILABLE",
      `${nodes.nameOf(node)} became unreachable (${nodes.stateOf(node)}) before it responded: the change may have been made`,
    );
  } finally {
    unsubscribe();
  }
}
