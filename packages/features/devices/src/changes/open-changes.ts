// The changes that a device's node has yet to apply, and the device as they will leave it.
import type { NodeStatus } from "@pi-controller/feature/node-status";
import type { NodeId } from "@pi-controller/schema";
import type { CatalogEntry, DeviceCatalog } from "../catalog.ts";
import { isOutput, type PendingChange } from "../contract/index.ts";
import { infoOf } from "../device-info.ts";
import type { Change, DeviceRecord } from "../records.ts";
import { actionOf, isSatisfied, outcomeOf, replaces } from "./change.ts";

export interface Unapplied {
  readonly change: Change;
  readonly status: Exclude<NodeStatus, { state: "applied" }>;
}

export interface OpenChanges {
  readonly node: NodeId;
  readonly name: string;
  /** As its node has published it. */
  readonly published: DeviceRecord | undefined;
  /** With the changes that have not failed. Undefined if it is deleted. */
  readonly intended: DeviceRecord | undefined;
  /** The wiring comes first. */
  readonly parts: readonly [Unapplied, ...Unapplied[]];
}

/** @param unapplied all for one device @returns undefined if they would change nothing, as after a cancellation */
export function openChangesOf(
  unapplied: readonly Unapplied[],
  published: DeviceRecord | undefined,
): OpenChanges | undefined {
  let intended = published;
  const parts: Unapplied[] = [];
  for (const each of unapplied.toSorted((one, other) => Number(isWiring(other)) - Number(isWiring(one)))) {
    const { change, status } = each;
    if (isSatisfied(change, intended)) continue;
    parts.push(each);
    if (status.state === "pending" && replaces(change, intended)) intended = recordAfter(change, intended);
  }
  const [first, ...others] = parts;
  if (first === undefined) return undefined;
  return { node: first.change.node, name: first.change.name, published, intended, parts: [first, ...others] };
}

function isWiring({ change }: Unapplied): boolean {
  return change.part === "wiring";
}

function recordAfter(change: Change, before: DeviceRecord | undefined): DeviceRecord | undefined {
  const after = outcomeOf(change, before);
  const plan = change.part === "wiring" ? change.plan : undefined;
  if (after === undefined) return undefined;
  if (before?.id === after.id) return { ...before, ...plan, ...after };
  const trips = isOutput(after.settings.kind) && { tripsByDefault: true as const };
  return plan && { name: change.name, revision: 1, ...trips, ...plan, ...after };
}

function pendingOf({ parts }: OpenChanges): PendingChange {
  const { change, status } = parts.find((each) => each.status.state === "failed") ?? parts[0];
  return { change: actionOf(change), since: change.savedAt, ...status };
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
