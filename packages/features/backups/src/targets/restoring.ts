import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { findSecret } from "@pi-controller/feature/escrow";
import type { NodeId } from "@pi-controller/schema";
import { restoreTarget, type SavedTarget, targetsCollection } from "../records.ts";
import type { Approvals } from "./approvals.ts";
import { digestOfEntry, entrySchema, tokenOf } from "./shared-targets.ts";
import type { Targets, TargetsComponents } from "./targets.ts";

interface Components extends Pick<TargetsComponents, "documents"> {
  readonly approvals: Pick<Approvals, "add">;
  readonly targets: Pick<Targets, "all">;
  readonly isRemoved: (id: string) => boolean;
}

/** Finds the saved targets that the mesh lacks. One that exists keeps its present credentials. */
export function compareTargets(
  components: Components,
  saved: readonly SavedTarget[],
  request: PartRestoreRequest,
): PartComparison {
  return {
    names: saved.map(nameOf),
    differences: saved.flatMap((target) => differenceOf(components, target, request) ?? []),
  };
}

function nameOf({ nodeName, place }: SavedTarget): string {
  return `${nodeName}:${place}`;
}

function differenceOf(
  components: Components,
  saved: SavedTarget,
  { calls, context, occasion, secrets, stolen, successorOf }: PartRestoreRequest,
): Difference | undefined {
  const { id, kind, mountPoint, nodeName, place, secretDigest } = saved;
  const node = successorOf(saved.node, nodeName);
  const about = { name: nameOf(saved), change: "Copy backups to it again" };
  if (node !== undefined && isListedAt(components, node, saved)) return undefined;
  const entry = findSecret(secrets, secretDigest, { schema: entrySchema, digestOf: digestOfEntry });
  const isSuspect = stolen === true && occasion === "replacement";
  const lacksLogin =
    kind !== "folder" && entry !== null && (entry?.record.id !== id || entry.secret.settings.place !== place);
  // Apps reach a target through their own node, so a replacement gets it even if a standby makes the copies.
  const canMove = occasion === "replacement" && !isSuspect && !lacksLogin;
  if (!canMove && components.targets.all().some((each) => each.id === id && each.node !== saved.node))
    return undefined;
  if (node === undefined) return { ...about, problem: `${nodeName} is no longer in the mesh` };
  if (isSuspect)
    return { ...about, problem: "Only the stolen node vouches for this target. Add it again if it is yours" };
  if (lacksLogin)
    return { ...about, problem: "The target's password or key was not saved. Add the target again" };
  if (components.isRemoved(id)) return { ...about, problem: "The target was removed for good. Add it again" };
  const login = entry
    ? { settings: entry.secret.settings, retirementToken: tokenOf(entry) }
    : { settings: { kind, place } };
  return {
    ...about,
    async apply() {
      const restored = await calls.call(restoreTarget, { node, id, mountPoint, ...login }, context);
      if (saved.isApproved === true)
        await components.approvals.add({ id, node, place, ...restored }, context);
    },
  };
}

/** The owner may have added the same place by hand meanwhile. */
function isListedAt({ documents }: Components, node: NodeId, { id, kind, place }: SavedTarget): boolean {
  const records = documents.node(node).collection(targetsCollection).all();
  return records.some((each) => each.id === id || (each.kind === kind && each.place === place));
}
