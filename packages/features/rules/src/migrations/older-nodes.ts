// Release 0.4.0 sent a change to a node of 0.3.0 as a request or a withdrawal, and named that node in the signed record.
import type { Edit } from "@pi-controller/feature/resources";
import type { NodeId } from "@pi-controller/schema";

export interface OldChange {
  readonly name: string;
  readonly action: string;
  readonly rule?: { readonly nodes: readonly NodeId[] } | undefined;
  readonly olderNodes?: readonly NodeId[] | undefined;
}

export function olderNodesOf({ record }: Edit): OldChange["olderNodes"] {
  // `changes.ts` has validated the record.
  return "former" in record ? (record.former["olderNodes"] as OldChange["olderNodes"]) : undefined;
}

/** Whether the node got the change without its record, and so may have applied it without reporting that. */
export function wasSentDirectly({ olderNodes = [] }: OldChange, node: NodeId): boolean {
  return olderNodes.includes(node);
}

/** Whether the node had stored the text before the change was committed. */
export function wasSavedBeforehand(change: OldChange, node: NodeId): boolean {
  const isSave = change.action === "create" || change.action === "update";
  return isSave && wasSentDirectly(change, node) && change.rule?.nodes.includes(node) === true;
}
