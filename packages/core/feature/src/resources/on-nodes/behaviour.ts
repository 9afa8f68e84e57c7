// What a feature tells the store about a kind that runs on nodes.
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import { editOf, hasSeen, lineageSchema } from "@pi-controller/trust/lineage";
import * as z from "zod";
import type { NodeStatus, ReportedEdit } from "../../node-status.ts";
import type { StateMap } from "../../state/index.ts";
import type { Edit } from "../edit.ts";

/** What the nodes of one resource are to have. */
export interface Wanted<Spec> {
  readonly id: string;
  /** Undefined after a deletion, and if this release cannot parse the edit; see `isUnreadable`. */
  readonly spec: Spec | undefined;
  /** The most recent of its winning edits. A node acts with the rights of that edit's signer. */
  readonly edit: Edit;
  /** Identifies it in the nodes' reports. */
  readonly stamp: ReportedEdit;
}

/** Whether a later release has accepted the edit, and this one cannot parse it. That must never count as a deletion. */
export function isUnreadable({ edit, spec }: Wanted<unknown>): boolean {
  return spec === undefined && edit.content !== null;
}

/** What a node remembers of the last edit that it has applied to a resource. */
export const appliedSchema = z.object({
  version: z.int(),
  digest: z.string(),
  lineage: lineageSchema.optional().catch(undefined),
  /** What `NodeBehaviour.apply` has returned. */
  result: z.string().nullable(),
});
export type Applied = z.infer<typeof appliedSchema>;

/** What this node has yet to apply. */
export interface Due<Spec> extends Wanted<Spec> {
  readonly applied: Applied | undefined;
}

/** Whether the edit builds on the one that this node has applied last. Without their lineages that is unknown, and assumed. */
export function hasSeenApplied({ applied, edit }: Pick<Due<unknown>, "applied" | "edit">): boolean {
  return applied?.lineage === undefined || edit.lineage === undefined || hasSeen(edit, editOf(applied));
}

/** A node that has not applied an edit. */
export type Waiting = Exclude<NodeStatus, { state: "applied" }> & { readonly node: NodeId };

export interface Attempt<Spec> {
  /** The resources that this node has failed to apply, which may include this one. */
  readonly failed: readonly Wanted<Spec>[];
  /** Stores the result of a first step, so that the node knows it as its own work if a later step fails. */
  noteResult(this: void, result: string | null): Promise<void>;
  /** Asks for another attempt after a failure whose cause can end without an event. */
  retryLater(this: void): void;
}

export interface NodeBehaviour<Spec> {
  /** The nodes that are to run it. Undefined if every node is to keep what it has. */
  nodesOf(spec: Spec): readonly NodeId[] | undefined;
  /** The revision that a node has published for it, if the node has it. An edit names these holders, so that they let go. */
  heldAt(node: NodeId, id: string): string | undefined;
  /**
   * Asks one node whether it would take the edit, and changes nothing.
   *
   * @returns undefined if there is nothing to ask that node
   * @throws MeshError as that node
   */
  checkAt?(node: NodeId, id: string, spec: Spec | undefined, call: CallContext): Promise<unknown> | undefined;
  /** Whether a node has nothing to do although it has not reported, as after a cancellation. */
  isSettledAt?(node: NodeId, wanted: Wanted<Spec>): boolean;
  /** Groups are applied one after the other, and the members of a group concurrently. By default, each is a group. */
  inOrder?(due: readonly Due<Spec>[]): readonly (readonly Due<Spec>[])[];
  /**
   * Brings this node to the spec, which is undefined only for a deletion. After a crash, it may be called again for the same edit.
   *
   * @returns a fingerprint of what the node now holds, null for nothing, or undefined to be tried again later
   * @throws MeshError, and leaves the earlier version running
   */
  apply(due: Due<Spec>, attempt: Attempt<Spec>): Promise<string | null | undefined>;
  /** What a node that has applied an edit tells the node that has made it. It must be JSON. */
  answerOf?(id: string): Promise<unknown>;
  /** For messages, if "Changing" and "saved" do not fit this spec. */
  verbOf?(spec: Spec): Verb | undefined;
  /** With this file, each edit is applied once. Without it, every pass applies every resource of this node. */
  readonly applied?: StateMap<Applied>;
  /** Names the collection of reports, if that is not the kind. */
  readonly reportsAs?: string;
}

export interface Verb {
  /** As in "Deleting the rule is pending". */
  readonly doing: string;
  /** As in "The rule was not deleted". */
  readonly done: string;
}
