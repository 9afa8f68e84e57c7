import { demand, type Requester } from "@pi-controller/procedures";
import { Reconciler, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { StoredRule } from "../node/rule-file.ts";
import type { RulesContext } from "../ports.ts";
import { versionOf } from "../published.ts";
import {
  rightToWithdraw,
  type Withdrawal,
  withdrawalDigest,
  withdrawalKey,
  withdrawalsCollection,
} from "./withdrawals.ts";

interface OwnRules {
  held(name: string): StoredRule | undefined;
  disable(name: string, signer: { readonly requester: Requester }): Promise<unknown>;
  delete(name: string, signer: { readonly requester: Requester }): Promise<unknown>;
}

/**
 * Carries out the withdrawals that users made through release 0.3.0 while this node was down, and then deletes them. One with a bad signature stays,
 * because it may be renewed, or its signer may not be known here yet.
 */
export function followWithdrawals(context: RulesContext, rules: OwnRules): Unsubscribe {
  const { documents, evidence, nodes, trust } = context;
  const records = documents.mesh.collection(withdrawalsCollection);

  async function take(withdrawal: Withdrawal): Promise<void> {
    const { action, name, signature, version } = withdrawal;
    try {
      const signer = await evidence.verifyIntent(signature, withdrawalDigest(withdrawal), {
        isLasting: true,
      });
      demand(signer, rightToWithdraw(withdrawal));
      const held = rules.held(name);
      if (held !== undefined && versionOf(held) === version)
        await rules[action === "disable" ? "disable" : "delete"](name, { requester: signer });
    } catch (error) {
      if (error instanceof MeshError && ["PERMISSION_DENIED", "UNAUTHENTICATED"].includes(error.code)) return;
      throw error;
    }
    const key = withdrawalKey(withdrawal);
    if (records.get(key)?.signature === signature) await records.delete(key);
  }

  const passes = new Reconciler(context, {
    async pass() {
      for (const withdrawal of records.all()) {
        const isOwn = withdrawal.node === nodes.self && records.get(withdrawalKey(withdrawal)) === withdrawal;
        if (isOwn && !passes.isStopped) await take(withdrawal);
      }
    },
    failureMessage: "Could not delete or disable a rule as requested while this node was down",
  });
  const subscriptions = new Subscriptions();
  subscriptions.add(
    records.observe(() => passes.trigger()),
    trust.observe(() => passes.trigger()),
    () => passes.stop(),
  );
  passes.trigger();
  return () => subscriptions.end();
}
