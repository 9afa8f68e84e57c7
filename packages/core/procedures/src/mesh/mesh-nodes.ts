import type { Unsubscribe } from "@pi-controller/runtime";
import { type MembershipState, MeshError, type NodeId } from "@pi-controller/schema";

/** Port: the nodes of the mesh and their membership states. */
export interface MeshNodes {
  /** The verified members, including this node. */
  all(): readonly NodeId[];
  /** The node's name, or its id if it has none. */
  nameOf(node: NodeId): string;
  /** Always `alive` for this node. */
  stateOf(node: NodeId): MembershipState;
  /** Calls back with each node whose membership state changes. */
  observe(listener: (node: NodeId) => void): Unsubscribe;
}

/** @throws MeshError NOT_FOUND */
export function expectMember(nodes: Pick<MeshNodes, "all">, node: NodeId): void {
  if (!nodes.all().includes(node)) throw new MeshError("NOT_FOUND", "Node not found in the mesh");
}

/** Whether a node is known to be down, so that calls to it fail at once. */
export function isGone(nodes: Pick<MeshNodes, "stateOf">, node: NodeId): boolean {
  const state = nodes.stateOf(node);
  return state === "dead" || state === "left";
}

/**
 * Waits for another node only while it is believed to be alive. A cut cable causes no error, but membership notices within
 * seconds, so the caller need not wait for its deadline.
 *
 * @param ask must abort when its signal does
 * @param signal the caller's
 * @throws MeshError UNAVAILABLE if the node went away meanwhile, in which case it may have done the work; what `ask` throws
 */
export async function whileAlive<T>(
  nodes: Pick<MeshNodes, "nameOf" | "observe" | "stateOf">,
  node: NodeId,
  ask: (signal: AbortSignal) => Promise<T>,
  signal?: AbortSignal,
  { isRead = false } = {},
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
      `${nodes.nameOf(node)} ${nodes.stateOf(node) === "left" ? "was shut down" : "went down"} before it responded${isRead ? "" : ": the change may have been made"}`,
    );
  } finally {
    unsubscribe();
  }
}

/**
 * Translates the error of a forwarded call for the caller. If the other node rejects the evidence, that says nothing about
 * the login here, and a cancelled request means that the connection broke.
 *
 * @param node its name, for the message
 */
export function forwardedError(error: unknown, node: string): unknown {
  if (!(error instanceof MeshError)) return error;
  const { code, message } = error;
  if (code === "UNAUTHENTICATED") {
    const advice = `If this lasts, compare the clock of ${node} with this node's`;
    const text = `${node} rejected the forwarded credential: ${message}. ${advice}`;
    return new MeshError("PERMISSION_DENIED", text, { manual: "concepts/clocks" });
  }
  if (code === "CANCELLED") return new MeshError("UNAVAILABLE", `Lost the connection to ${node}: ${message}`);
  return error;
}

/**
 * Whether a request failed because its node is down, starting or stopping, and so will pick up pending work at its next
 * start. An error for a single write does not count, not even the hardware's UNAVAILABLE. A request without a response may
 * have run, so it counts only if nothing shows that the node is up.
 */
export function isAway(error: unknown, membership: MembershipState): boolean {
  if (!(error instanceof MeshError)) return false;
  return error.code === "UNAVAILABLE" || (error.code === "DEADLINE_EXCEEDED" && membership !== "alive");
}
