// Whether a node may apply a change to the rule that it has.
import { hasSeen, lineageField } from "@pi-controller/feature/lineage";
import { stateMap } from "@pi-controller/feature/state";
import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { wasSavedBeforehand, wasSentDirectly } from "../migrations/older-nodes.ts";
import type { Change, PlacedSpec } from "../published.ts";
import { shareOf } from "../shares.ts";
import { blockedOutputsOf, fingerprintOf, targetsOf, wantedAt } from "./change.ts";

/** What a node remembers of the last change that it has applied to a rule. */
const appliedSchema = z.object({
  version: z.int(),
  ...lineageField,
  /** Concurrent changes can have the same version. */
  digest: z.string(),
  /** The `fingerprintOf` the rule that it has left in the node's file. */
  result: z.string().nullable(),
});
export type Applied = z.infer<typeof appliedSchema>;
export const appliedFormat = stateMap(appliedSchema);

export interface Situation {
  readonly self: NodeId;
  /** The rule in the node's file. */
  readonly held: PlacedSpec | undefined;
  /** That rule's revision or, if the file has lost it, the published one. */
  readonly revision: string | undefined;
  readonly applied: Applied | undefined;
}

/** `done`: there is nothing to do. `unseen-edit` and `unseen-block`: it would undo something that its author has not seen. */
export type Verdict = "apply" | "done" | "unseen-block" | "unseen-edit";

export function concerns(change: Change, self: NodeId, applied: Applied | undefined): boolean {
  if (change.action === "keep") return false;
  return targetsOf(change).includes(self) || self in change.replaces || (applied?.result ?? null) !== null;
}

export function verdictOn(change: Change, situation: Situation): Verdict {
  const { applied, held, revision, self } = situation;
  if (wasSavedBeforehand(change, self)) return "done";
  const wanted = wantedAt(change, self, held);
  if (wanted === undefined && revision === undefined) return "done";
  const isSame = held !== undefined && fingerprintOf(held) === fingerprintOf(wanted);
  if (isSame && change.isCancellation === true) return "done";
  if (change.replaces[self] === revision) return "apply";
  // The file was changed without a record, or just before a crash.
  if (fingerprintOf(held) !== (applied?.result ?? null))
    return isSame || wasSentDirectly(change, self) ? "done" : "unseen-edit";
  const isConcurrent = applied !== undefined && !hasSeen(change, applied);
  return isConcurrent && endedBlocks(change, situation).length > 0 ? "unseen-block" : "apply";
}

/** The outputs of this node that the rule blocks now, and would no longer block. */
export function endedBlocks(change: Change, { held, self }: Pick<Situation, "held" | "self">): string[] {
  const blockedHere = (spec: PlacedSpec | undefined) => blockedOutputsOf(spec && shareOf(spec, self));
  const after = blockedHere(wantedAt(change, self, held));
  return blockedHere(held).filter((output) => !after.includes(output));
}
