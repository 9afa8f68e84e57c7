// The changes that a device's node has yet to apply, and the device as they will leave it.
import type { NodeStatus } from "@pi-controller/feature/node-status";
import type { NodeId } from "@pi-controller/schema";
import type { CatalogEntry, DeviceCatalog } from "../catalog.ts";
import { isOutput, type PendingChange } from "../contract/index.ts";
import { infoOf } from "../device-info.ts";
import { type DeviceRecord, withName } from "../records.ts";
import { actionOf, isReturn, isSatisfied, outcomeOf, replaces } from "./change.ts";
import type { NodeChange } from "./node-changes.ts";
import { moveOf, type PendingMove } from "./pending-move.ts";
import type { Change } from "./resource.ts";

export interface Unapplied {
  readonly change: NodeChange;
  readonly status: Exclude<NodeStatus, { state: "applied" }>;
}

export interface OpenChanges {
  readonly node: NodeId;
  /** With a rename that has not failed. */
  readonly name: string;
  /** As its node has published it. */
  readonly published: DeviceRecord | undefined;
  /** With the changes that have not failed. Undefined if it is deleted. */
  readonly intended: DeviceRecord | undefined;
  /** A rename comes first, and the labels last. */
  readonly parts: readonly [Unapplied, ...Unapplied[]];
}

const ORDER = { name: 0, wiring: 1, labels: 2 } as const;

/** Groups changes by their device. A rename has another name than the rest. */
export function openChangesAmong(
  catalog: Pick<DeviceCatalog, "publishedAt" | "publishedWithId">,
  unapplied: readonly Unapplied[],
): OpenChanges[] {
  const publishedOf = (change: Change) => catalog.publishedWithId(change) ?? catalog.publishedAt(change);
  const groups = Map.groupBy(
    unapplied,
    ({ change }) => `${change.node}/${(publishedOf(change) ?? change).name}`,
  );
  return [...groups.values()].flatMap(
    (each) => (each[0] && openChangesOf(each, publishedOf(each[0].change))) ?? [],
  );
}

export function renameAmong({ parts }: OpenChanges): Change | undefined {
  return parts.find(({ change }) => change.part === "name")?.change;
}

/** The move of a device that has not reached its new node, and the device as it would be there. */
export function moveAmong({
  node,
  parts: [{ change, status }],
  published,
}: OpenChanges): (PendingMove & { readonly device: CatalogEntry }) | undefined {
  // A node that has refused a return still runs its copy, which has taken over the trip.
  const isStale = isReturn(change) && status.state === "pending" && replaces(change, published);
  const move = published?.id === change.id && !isStale ? undefined : moveOf(change);
  const record = move && recordAfter(change, undefined);
  return move && record && { ...move, device: { node, record, info: infoOf(record, node) } };
}

/** @param unapplied all for one device @returns undefined if they would change nothing, as after a cancellation */
function openChangesOf(
  unapplied: readonly Unapplied[],
  published: DeviceRecord | undefined,
): OpenChanges | undefined {
  let intended = published;
  const parts: Unapplied[] = [];
  for (const each of unapplied.toSorted(inOrder)) {
    const { change, status } = each;
    if (isSatisfied(change, intended)) continue;
    parts.push(each);
    if (status.state === "pending" && replaces(change, intended)) intended = recordAfter(change, intended);
  }
  const [first, ...others] = parts;
  if (first === undefined) return undefined;
  const { name } = intended ?? first.change;
  return { node: first.change.node, name, published, intended, parts: [first, ...others] };
}

function inOrder({ change: one }: Unapplied, { change: other }: Unapplied): number {
  return ORDER[one.part] - ORDER[other.part];
}

function recordAfter(change: Change, before: DeviceRecord | undefined): DeviceRecord | undefined {
  if (change.part === "name") return before && withName(before, change.name);
  const after = outcomeOf(change, before);
  const plan = change.part === "wiring" ? change.plan : undefined;
  if (after === undefined) return undefined;
  if (before?.id === after.id) return { ...before, ...plan, ...after };
  const { tripsByDefault, topicName } = moveOf(change)?.belongings.original ?? { tripsByDefault: true };
  const inherited = {
    ...(isOutput(after.settings.kind) && tripsByDefault && { tripsByDefault }),
    ...(topicName !== undefined && { topicName }),
  };
  return plan && { name: change.name, revision: 1, ...inherited, ...plan, ...after };
}

/** The one change that users are shown. */
export function pendingOf(open: OpenChanges): PendingChange {
  const { parts, published } = open;
  const { change, status } =
    parts.find((each) => each.status.state === "failed") ??
    parts.find((each) => each.change.text === null) ??
    parts[0];
  const action = change.part === "name" ? "rename" : isReturn(change) ? "update" : actionOf(change);
  return {
    change: moveAmong(open) === undefined ? action : "move-in",
    since: change.wanted.edit.changedAt,
    ...(action === "rename" && published && { formerName: published.name }),
    ...status,
  };
}

/** Like `CatalogEntry.pending`, but it also tells the last step of a move from a deletion. */
export function unlistedPendingOf(
  { catalog }: { readonly catalog: Pick<DeviceCatalog, "entries"> },
  open: OpenChanges,
): PendingChange {
  const pending = pendingOf(open);
  const hasMoved = catalog
    .entries()
    .some(({ node, record }) => node !== open.node && record.id === open.published?.id);
  return pending.change === "delete" && hasMoved ? { ...pending, change: "move" } : pending;
}

/**
 * A device as users see it. Undefined if it is deleted, or could not be created.
 *
 * @param options.isOwn this node runs it, and so must go by what it has applied
 */
export function entryOf(open: OpenChanges, { isOwn }: { readonly isOwn: boolean }): CatalogEntry | undefined {
  const { node } = open;
  const record = isOwn ? open.published : open.intended;
  return record && { node, record, info: infoOf(record, node), pending: pendingOf(open) };
}
