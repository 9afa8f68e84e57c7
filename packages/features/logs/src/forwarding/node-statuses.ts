import type { FeatureContext } from "@pi-controller/feature";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ForwarderStatus } from "../contract/index.ts";
import { idleStatus, inspectForwarder } from "./records.ts";

type NodeStatus = ForwarderStatus & { readonly id: NodeId; readonly name: string };

const CONCURRENT_CALLS = 32;
const TIMEOUT_MS = 2_000;

/** Asks every node how its forwarding is doing. @returns one status for each, in order of name */
export async function nodeStatuses(
  { calls, nodes }: Pick<FeatureContext, "calls" | "nodes">,
  call: CallContext,
): Promise<NodeStatus[]> {
  async function statusOf(node: NodeId): Promise<ForwarderStatus> {
    if (node !== nodes.self && !nodes.isAlive(node)) return idleStatus("unknown", "The node is down");
    try {
      return await calls.call(inspectForwarder, { node }, { ...call, timeoutMs: TIMEOUT_MS });
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      return idleStatus("unknown", error.message.slice(0, 500));
    }
  }

  const statuses: NodeStatus[] = [];
  const remaining = nodes.all().values();
  const work = async () => {
    for (const id of remaining) statuses.push({ id, name: nodes.nameOf(id), ...(await statusOf(id)) });
  };
  await Promise.all(Array.from({ length: CONCURRENT_CALLS }, work));
  return statuses.toSorted((one, other) => (one.name < other.name ? -1 : 1));
}
