// Changes of rules as release 0.3.0 makes them: by a request, or by a withdrawal for a node that is down.
import { signRecord } from "@pi-controller/feature/signing";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { Rule } from "../contract/index.ts";
import * as messages from "../messages.ts";
import { awaitDocument, hasCode } from "../node-calls.ts";
import type { RulesContext } from "../ports.ts";
import { rulesCollection, versionOf } from "../published.ts";
import { type Withdrawal, withdrawalDigest, withdrawalKey, withdrawalsCollection } from "./withdrawals.ts";

type Components = Pick<RulesContext, "calls" | "clock" | "documents">;

export async function saveAtOlderNode(
  components: Components,
  submission: messages.Submission,
  { isNew }: { readonly isNew: boolean },
  call: CallContext,
): Promise<Rule> {
  const save = isNew ? messages.addAtNode : messages.replaceAtNode;
  const { revision, rule } = await components.calls.call(save, submission, call);
  await awaitDocument(components, submission, revision);
  return rule;
}

/** @returns the rule, if the node has now disabled it */
export async function withdrawAt(
  components: Components,
  { action, name, node }: Pick<Withdrawal, "action" | "name" | "node">,
  call: CallContext,
): Promise<Rule | undefined> {
  const { calls } = components;
  const target = { name, node };
  if (action !== "disable") {
    await calls.call(action === "delete" ? messages.deleteAtNode : messages.releaseAtNode, target, call);
    await awaitDocument(components, target, undefined);
    return undefined;
  }
  const saved = await calls.call(messages.disableAtNode, target, call).catch((error: unknown) => {
    if (!hasCode(error, "NOT_FOUND")) throw error;
  });
  if (saved !== undefined) await awaitDocument(components, target, saved.revision);
  return saved?.rule;
}

/** Leaves the request in the mesh document, where the node finds it later. */
export async function postWithdrawal(
  { documents }: Pick<Components, "documents">,
  request: Pick<Withdrawal, "action" | "name" | "node">,
  call: CallContext,
): Promise<void> {
  const copy = documents.node(request.node).collection(rulesCollection).get(request.name);
  if (copy === undefined) return;
  const withdrawal = { ...request, version: versionOf(copy) };
  const signature = await signRecord(call, withdrawalDigest(withdrawal));
  await documents.mesh
    .collection(withdrawalsCollection)
    .put(withdrawalKey(request), { ...withdrawal, signature });
}

export async function forgetWithdrawals(
  { documents }: Pick<Components, "documents">,
  name: string,
  nodes: readonly NodeId[],
): Promise<void> {
  const withdrawals = documents.mesh.collection(withdrawalsCollection);
  for (const key of nodes.map((node) => withdrawalKey({ name, node })))
    if (withdrawals.get(key) !== undefined) await withdrawals.delete(key);
}
