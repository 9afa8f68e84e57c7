// Where backups go unless a user has chosen a place. Every node works this out from the documents, so nothing has to be signed again.
import type { NodeId } from "@pi-controller/schema";
import type { AppsComponents } from "../components.ts";
import { isAutomatic } from "../migrations/unmarked-policies.ts";
import type { MeshTarget } from "../ports.ts";
import type { AppRecord } from "../records.ts";
import { repositoriesOf } from "./listed-backups.ts";

export type PlaceComponents = Pick<AppsComponents, "documents" | "nodes" | "ports">;
type Policy = AppRecord["backup"];

/**
 * The target for data on these nodes: the oldest drive or server, or else the oldest folder on a system disk.
 * A target's node can read the backups, so it is never enough that a member lists one.
 *
 * @param signed a place that a user has seen in a plan. It is preferred
 */
export function meshTargetFor(
  { nodes, ports }: Omit<PlaceComponents, "documents">,
  dataNodes: readonly NodeId[],
  signed?: Pick<NonNullable<Policy>, "keeper" | "target">,
): MeshTarget | undefined {
  const hasOtherDisk = nodes.all().some((node) => !dataNodes.includes(node));
  const isTrusted = ({ id, isApproved, isFolder, node }: MeshTarget): boolean =>
    isApproved ||
    (id === signed?.target && node === signed.keeper) ||
    // That node has the data anyway. A server does not count, since another member may have handed it over.
    (isFolder && dataNodes.length === 1 && dataNodes[0] === node);
  const rank = ({ id, isOnSystemDisk }: MeshTarget): number =>
    (isOnSystemDisk ? 2 : 0) + (id === signed?.target ? 0 : 1);
  return ports.backups
    .targets()
    .filter(isTrusted)
    .filter(({ isOnSystemDisk, node }) => !(isOnSystemDisk && hasOtherDisk && dataNodes.includes(node)))
    .toSorted((one, other) => rank(one) - rank(other) || (one.id < other.id ? -1 : 1))[0];
}

/** An app's policy, with the place that its next backup goes to. */
export function policyInEffect(
  components: PlaceComponents,
  { backup, instances, name }: Pick<AppRecord, "backup" | "instances" | "name">,
): Policy {
  if (backup === null) return null;
  const { nodes, ports } = components;
  const appNodes = instances.map(({ node }) => node);
  if (!isAutomatic(backup, appNodes)) return backup;
  const at = (keeper: NodeId, target: string | null): Policy => ({
    ...backup,
    keeper,
    target,
    isAutomatic: true,
  });
  const isMember = nodes.all().includes(backup.keeper);
  const target = meshTargetFor(components, appNodes, backup);
  if (target !== undefined)
    return at(target.id === backup.target && isMember ? backup.keeper : target.node, target.id);
  // A keeper can read the backups, and any member can hide a target, so they go to a new node only to leave the app's own card.
  if (isMember && !appNodes.includes(backup.keeper)) return at(backup.keeper, null);
  // Only the first counts, because a member could also report the others as down.
  const other = ports.backups.substitutes().find((node) => !appNodes.includes(node));
  const used = repositoriesOf(components, name).filter((each) => each.target === null);
  // Any member can claim to have a repository, so that keeps a node's turn while it is down, but gives it none.
  if (other !== undefined && (nodes.isAlive(other) || used.some(({ keeper }) => keeper === other)))
    return at(other, null);
  return at(isMember ? backup.keeper : (appNodes[0] ?? backup.keeper), null);
}
