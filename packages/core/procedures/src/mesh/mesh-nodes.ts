import type { Unsubscribe } from "@pi-controller/runtime";
import { type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";

/** Port: the nodes of the mesh, and what is believed of them now. */
export interface MeshNodes {
  /** Those that were admitted, as this peer has verified it; this one among them. */
  all(): readonly NodeId[];
  /** What people call it; its id when it has no name. */
  nameOf(node: NodeId): string;
  /** Of this node itself `alive`. */
  stateOf(node: NodeId): MembershipState;
  /** Calls back with each node of which something else is believed than before. */
  observe(listener: (node: NodeId) => void): Unsubscribe;
}

/** @throws MeshError NOT_FOUND */
export function expectMember(nodes: Pick<MeshNodes, "all">, node: NodeId): void {
  if (!nodes.all().includes(node)) throw new MeshError("NOT_FOUND", "Node not found in the mesh");
}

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

/**
 * What a request to another node ended with, as it is told to who asked. That the other node does not believe who asks
 * says nothing of the login here; a request that was cut off had the connection break under it.
 */
export function answeredWith(error: unknown, node: NodeId): unknown {
  if (!(error instanceof MeshError)) return error;
  const { code, message } = error;
  if (code === "UNAUTHENTICATED") {
    return new MeshError("PERMISSION_DENIED", `${node} does not accept the evidence of who asks: ${message}`);
  }
  if (code === "CANCELLED") return new MeshError("UNAVAILABLE", `Lost the connection to ${node}: ${message}`);
  return error;
}

/** It came from another node: whatever it is, nothing is done with it. */
export function noAnswerOfIts(node: NodeId): MeshError {
  return new MeshError("UNAVAILABLE", `${node} answers with what is no answer to the request`);
}

/**
 * Whether a request as a whole failed because its owner is away, or does not serve yet or any more: then it takes what
 * was left for it at its next start. What the owner answers for one write, its hardware's UNAVAILABLE among it, is none
 * of these. One that got no answer may have been done: it counts as away only when nothing says that the owner is there.
 */
export function isAway(error: unknown, membership: MembershipState): boolean {
  if (!(error instanceof MeshError)) return false;
  return error.code === "UNAVAILABLE" || (error.code === "DEADLINE_EXCEEDED" && membership !== "alive");
}
