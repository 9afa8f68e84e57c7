// Helpers for requests to the nodes of a rule.
import { SYNC_WITHIN_MS } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { sleepUntilWoken } from "@pi-controller/runtime";
import { type ErrorCode, MeshError, type NodeId } from "@pi-controller/schema";
import type { Rule } from "./contract/index.ts";
import { deleteAtNode, disableAtNode } from "./messages.ts";
import type { RulesComponents, RulesContext } from "./ports.ts";
import { rulesCollection } from "./published.ts";

export function hasCode(error: unknown, code: ErrorCode): boolean {
  return error instanceof MeshError && error.code === code;
}

/**
 * Gives a change a moment to arrive here, so that the user's next request sees it.
 *
 * @param revision undefined for a deletion
 */
export async function awaitDocument(
  { clock, documents }: Pick<RulesContext, "clock" | "documents">,
  { name, node }: { readonly name: string; readonly node: NodeId },
  revision: string | undefined,
): Promise<void> {
  const records = documents.node(node).collection(rulesCollection);
  const hasArrived = (): boolean => records.get(name)?.revision === revision;
  if (hasArrived()) return;
  await sleepUntilWoken(clock, SYNC_WITHIN_MS, (wake) =>
    records.observe(() => {
      if (hasArrived()) wake();
    }),
  );
}

/** Likewise for the device of a sequence that has just been saved. */
export async function awaitSequence(
  { clock, devices }: Pick<RulesComponents, "clock" | "devices">,
  { kind, name, runsOn }: Rule,
): Promise<void> {
  const hasArrived = (): boolean => devices.get(name)?.node === runsOn;
  if (kind !== "sequence" || hasArrived()) return;
  await sleepUntilWoken(clock, SYNC_WITHIN_MS, (wake) =>
    devices.observe(() => {
      if (hasArrived()) wake();
    }),
  );
}

/** Deletes one node's copy of a rule, without a signed change. */
export async function deleteAt(
  components: Pick<RulesContext, "calls" | "clock" | "documents">,
  target: { readonly name: string; readonly node: NodeId },
  call: CallContext,
): Promise<void> {
  await components.calls.call(deleteAtNode, target, call);
  await awaitDocument(components, target, undefined);
}

/** Disables one node's copy of a rule, without a signed change. @returns null if the node does not have it */
export async function disableAt(
  components: Pick<RulesContext, "calls" | "clock" | "documents">,
  target: { readonly name: string; readonly node: NodeId },
  call: CallContext,
): Promise<Rule | null> {
  const saved = await components.calls.call(disableAtNode, target, call).catch((error: unknown) => {
    if (!hasCode(error, "NOT_FOUND")) throw error;
  });
  if (saved === undefined) return null;
  await awaitDocument(components, target, saved.revision);
  return saved.rule;
}
