// How release 0.3.0 deletes or disables the share of a node that is down. The user signs that, because any member can write to the mesh document.
import { hash } from "node:crypto";
import { defineCollection } from "@pi-controller/document";
import { SignedCollection } from "@pi-controller/feature/signed-collection";
import { type Access, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { ruleNameSchema } from "../contract/index.ts";
import type { RuleSignaturesContext, RulesContext } from "../ports.ts";
import type { OldChange } from "./older-nodes.ts";

const withdrawalSchema = z.object({
  node: nodeIdSchema,
  name: ruleNameSchema,
  /** See `versionOf`. It keeps a withdrawal from being used against a later version. */
  version: z.string().max(64),
  /** `release`: an edit has taken the node's last output. */
  action: z.enum(["delete", "disable", "release"]),
  signature: z.string().max(8_192),
});
export type Withdrawal = z.infer<typeof withdrawalSchema>;

/** In the mesh document, by `withdrawalKey`: what nodes that were down must do with their shares. */
export const withdrawalsCollection = defineCollection({
  name: "rule-withdrawals",
  backup: { part: "rules" },
  schema: withdrawalSchema,
});

export function withdrawalKey({ name, node }: Pick<Withdrawal, "name" | "node">): string {
  return `${node}/${name}`;
}

export function withdrawalDigest({ action, name, node, version }: Omit<Withdrawal, "signature">): string {
  return hash("sha256", `rule-withdrawal\n${node}\n${name}\n${action}\n${version}`);
}

/** The share's node also checks the signer's rights with `demandEffects`. */
export function rightToWithdraw({ action, name }: Withdrawal): Access {
  return { verb: action === "delete" ? "delete" : "update", resource: "rules", name };
}

/** Deletes the withdrawals that release 0.4.0 has written beside a change that is now cancelled. */
export async function forgetWithdrawals(
  { documents }: Pick<RulesContext, "documents">,
  cancelled: OldChange | undefined,
): Promise<void> {
  const withdrawals = documents.mesh.collection(withdrawalsCollection);
  const keys = cancelled?.olderNodes?.map((node) => withdrawalKey({ name: cancelled.name, node })) ?? [];
  for (const key of keys) if (withdrawals.get(key) !== undefined) await withdrawals.delete(key);
}

/** Lists the pending withdrawals among the signed records, so that they outlive a change of password. */
export function signedWithdrawals(context: RuleSignaturesContext): SignedCollection<Withdrawal> {
  const { nodes } = context;
  const withdrawals: SignedCollection<Withdrawal> = new SignedCollection(context, {
    kind: "rule-withdrawal",
    collection: withdrawalsCollection,
    inReview: "ends",
    digestOf: withdrawalDigest,
    parse: (withdrawal) => withdrawal,
    keyOf: withdrawalKey,
    rightsOf: (withdrawal) => [rightToWithdraw(withdrawal)],
    describe: ({ action, name, node }) =>
      `${action === "disable" ? "Disabling" : "Removal"} of the rule ${name} on ${nodes.nameOf(node)}, pending until that node is back`,
    // The record exists only until it is carried out, so discarding it keeps the share.
    removerOf: (withdrawal) => (call) => withdrawals.discard(withdrawal, call),
    isObsolete: ({ node }) => !nodes.all().includes(node),
  });
  return withdrawals;
}
