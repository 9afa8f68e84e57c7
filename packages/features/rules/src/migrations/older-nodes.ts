// Release 0.4.0 sent a change to a node of 0.3.0 as a request or a withdrawal, and named that node in the signed record.
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export interface OldChange {
  readonly name: string;
  readonly action: string;
  readonly rule?: { readonly nodes: readonly NodeId[] } | undefined;
  readonly olderNodes?: readonly NodeId[] | undefined;
}

/** Never written, but the signatures of 0.4.0 cover it. */
export const olderNodesField = { olderNodes: z.array(nodeIdSchema).optional() };

/** Whether the node got the change without its record, and so may have applied it without reporting that. */
export function wasSentDirectly({ olderNodes = [] }: OldChange, node: NodeId): boolean {
  return olderNodes.includes(node);
}

/** Whether the node had stored the text before the change was committed. */
export function wasSavedBeforehand(change: OldChange, node: NodeId): boolean {
  const isSave = change.action === "create" || change.action === "update";
  return isSave && wasSentDirectly(change, node) && change.rule?.nodes.includes(node) === true;
}
