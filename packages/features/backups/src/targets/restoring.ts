import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import type { NodeId } from "@pi-controller/schema";
import { formerSettingsIn } from "../migrations/targets.ts";
import { type SavedTarget, targetsCollection } from "../records.ts";
import type { TargetSettings } from "./copy-target.ts";
import { restoreTarget } from "./procedures.ts";
import type { TargetStore } from "./target-store.ts";
import type { Targets, TargetsComponents } from "./targets.ts";

interface Components extends Pick<TargetsComponents, "documents"> {
  readonly store: Pick<TargetStore, "logins">;
  readonly targets: Pick<Targets, "all">;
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
  const { id, mountPoint, nodeName, place } = saved;
  const node = successorOf(saved.node, nodeName);
  const about = { name: nameOf(saved), change: "Copy backups to it again" };
  if (node !== undefined && isListedAt(components, node, saved)) return undefined;
  const settings = settingsOf(components, saved, secrets);
  const isSuspect = stolen === true && occasion === "replacement";
  const lacksLogin = settings?.place !== place;
  // Apps reach a target through their own node, so a replacement gets it even if a standby makes the copies.
  const canMove = occasion === "replacement" && !isSuspect && !lacksLogin;
  if (!canMove && components.targets.all().some((each) => each.id === id && each.node !== saved.node))
    return undefined;
  if (node === undefined) return { ...about, problem: `${nodeName} is no longer in the mesh` };
  if (isSuspect)
    return { ...about, problem: "Only the stolen node vouches for this target. Add it again if it is yours" };
  if (lacksLogin || settings === undefined)
    return { ...about, problem: "The target's password or key was not saved. Add the target again" };
  const input = { node, id, mountPoint, settings, isApproved: saved.isApproved === true };
  return { ...about, apply: () => calls.call(restoreTarget, input, context) };
}

/** A folder needs no secret, and a trial restore gets none. */
function settingsOf(
  { store }: Components,
  saved: SavedTarget,
  secrets: PartRestoreRequest["secrets"] = [],
): TargetSettings | undefined {
  const { kind, place, secretDigest } = saved;
  const copies = secrets.filter(({ digest }) => digest === secretDigest);
  if (kind === "folder" || copies.some(({ content }) => content === null)) return { kind, place };
  const login = store.logins.valueAmong(copies, { ...saved, standbys: [], isApproved: true });
  return (login as TargetSettings | undefined) ?? copies.map(formerSettingsIn).find(Boolean);
}

/** The owner may have added the same place by hand meanwhile. */
function isListedAt({ documents }: Components, node: NodeId, { id, kind, place }: SavedTarget): boolean {
  const records = documents.node(node).collection(targetsCollection).all();
  return records.some((each) => each.id === id || (each.kind === kind && each.place === place));
}
