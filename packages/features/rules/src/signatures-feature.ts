import type { Feature, SignedRecord } from "@pi-controller/feature";
import { backgroundService, Reconciler, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { signedWithdrawals } from "./migrations/withdrawals.ts";
import type { RuleSignaturesContext, RuleSignaturesPorts } from "./ports.ts";
import { publishedRules, rulesCollection, type SignedRule } from "./published.ts";
import type { SignedRules } from "./signed-rules.ts";

/** Declares the signatures of all nodes' rules and of their job actions. A mesh without rules loads nothing more. */
export function ruleSignaturesFeature(context: RuleSignaturesContext, ports: RuleSignaturesPorts): Feature {
  const { documents, nodes, trust } = context;
  async function load(): Promise<SignedRules | undefined> {
    if (publishedRules(context).length === 0) return undefined;
    return new (await import("./signed-rules.ts")).SignedRules({ ...context, ...ports });
  }
  const source = (kind: string, list: (rules: SignedRules) => Promise<SignedRecord[]>) => ({
    kind,
    list: () => load().then((rules) => (rules === undefined ? [] : list(rules))),
  });

  // A signature that is first seen after it has lapsed proves nothing, so each is verified when it arrives.
  const verifier = backgroundService("rule signatures", (subscriptions) => {
    const accepted = new WeakSet<SignedRule>();
    const passes = new Reconciler(context, {
      pass: async () => (await load())?.verifyNew(accepted),
      failureMessage: "Could not verify the signatures of rules",
    });
    const watched = new Map<NodeId, Unsubscribe>();
    function watchOnly(members: readonly NodeId[]): void {
      for (const [node, unsubscribe] of watched) {
        if (members.includes(node)) continue;
        unsubscribe();
        watched.delete(node);
      }
      for (const node of members.filter((each) => !watched.has(each)))
        watched.set(
          node,
          documents
            .node(node)
            .collection(rulesCollection)
            .observe(() => passes.trigger()),
        );
      passes.trigger();
    }
    subscriptions.add(
      trust.observe(() => watchOnly(nodes.all())),
      () => {
        passes.stop();
        watchOnly([]);
      },
    );
    watchOnly(nodes.all());
  });

  const withdrawals = signedWithdrawals(context);
  return {
    services: [verifier, withdrawals],
    signedRecords: [
      source("rule", (rules) => rules.rules()),
      source("rule-job", (rules) => rules.grants()),
      withdrawals,
    ],
  };
}
