// Deletes a device on its node.

import { type CallContext, demand, isGone } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { CatalogEntry } from "../catalog.ts";
import { deleteAtOwner } from "../owner-procedures.ts";
import { deviceIsDefinedByRule } from "../states.ts";
import type { EditComponents } from "./components.ts";

interface Removal {
  /** A node that is down removes it when it is back. */
  readonly isForced: boolean;
  readonly endsGrants: boolean;
}

/** The device's node checks the same, but may be down. */
export function checkRemoval({ record }: CatalogEntry): void {
  if (record.definedByRule !== undefined) throw deviceIsDefinedByRule(record.name, record.definedByRule);
}

/** @throws MeshError UNAVAILABLE if only a forced removal could succeed */
export function requireNodeUp(components: EditComponents, entry: CatalogEntry): void {
  const { membership } = components;
  if (membership.all().includes(entry.node) && isGone(membership, entry.node))
    throw needsForce(components, entry);
}

export async function removeDevice(
  components: EditComponents,
  entry: Pick<CatalogEntry, "node" | "record">,
  removal: Removal,
  call: CallContext,
): Promise<void> {
  const { calls, changeEditor, lookup, membership } = components;
  const { node, record } = entry;
  // All that is left of a stranded device is its pending move.
  if (!membership.all().includes(node)) return changeEditor.cancel({ name: record.name, node }, call);
  try {
    await calls.call(deleteAtOwner, { name: record.name, node, endsGrants: removal.endsGrants }, call);
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "UNAVAILABLE") throw error;
    if (!removal.isForced) throw isGone(membership, node) ? needsForce(components, entry) : error;
    await removeLater(components, entry, removal, call);
    call.tell?.({ isPending: true });
  }
  await lookup.until(record.name, (namesakes) =>
    namesakes.every((each) => each.node !== node || each.record.id !== record.id),
  );
}

/** Deletes a new device if a full disk has refused the rest of its request. After other errors, that may have taken effect. */
export async function undoCreation(
  components: EditComponents,
  entry: Pick<CatalogEntry, "node" | "record">,
  refusal: unknown,
  call: CallContext,
): Promise<void> {
  if (!(refusal instanceof MeshError) || refusal.code !== "RESOURCE_EXHAUSTED") return;
  await removeDevice(components, entry, { isForced: false, endsGrants: false }, call).catch(
    (error: unknown) =>
      components.logger.warn({ device: entry.record.name, error }, "Could not take back a new device"),
  );
}

async function removeLater(
  components: EditComponents,
  entry: Pick<CatalogEntry, "node" | "record">,
  { endsGrants }: Removal,
  call: CallContext,
): Promise<void> {
  const { changeEditor, endGrants } = components;
  const { node, record } = entry;
  // The node checks the deletion when it is back, and by then a right for this name alone has ended.
  if (endsGrants) demand(call.requester, { verb: "delete", resource: "devices" });
  const beforeHiding = async (): Promise<void> => (endsGrants ? endGrants?.(record.name) : undefined);
  await changeEditor.save({ name: record.name, node }, undefined, call, beforeHiding);
}

function needsForce(
  { membership, names }: EditComponents,
  { node, record }: Pick<CatalogEntry, "node" | "record">,
): MeshError {
  const advice = "Use force to delete it anyway: the node then removes it when it is back";
  return new MeshError(
    "UNAVAILABLE",
    `${names.nameOf(record.name)} is on ${membership.nameOf(node)}, which is down. ${advice}`,
    {
      fields: [{ field: "force", message: "is required while its node is down" }],
      manual: "concepts/failures",
      reason: "NODE_DOWN",
    },
  );
}
