import { defineCollection } from "@pi-controller/document";
import { type NodeId, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type Rule, ruleSpecSchema } from "./contract/index.ts";
import type { RulesContext } from "./ports.ts";

export const ruleRecordSchema = z.object({
  spec: ruleSpecSchema,
  author: z.string().max(256),
  updatedAt: timestampSchema,
  /** Changes with every save, even while the clock stands still. */
  revision: z.string().max(64),
});

const signatureSchema = z.string().max(8_192);

/** None of it is secret: a signature fits only this text on this node, and a grant is useless without that node's key. */
export const signedRuleSchema = z.object({
  /** The rule as JSON, so that all nodes hash the same bytes whatever their versions. */
  text: z.string().max(32 * 1024),
  signature: signatureSchema,
  /** By job: the author's consent that the rule's node may run it. */
  jobGrants: z.record(z.string().max(63), signatureSchema),
});
export type SignedRule = z.infer<typeof signedRuleSchema>;

const publishedRuleSchema = ruleRecordSchema.extend({
  /** Lets any node carry the signatures over to a new password. Omitted for a disabled rule, and by earlier releases. */
  signed: signedRuleSchema.optional(),
});
export type PublishedRule = z.infer<typeof publishedRuleSchema>;
export type PlacedRule = PublishedRule & { readonly node: NodeId };

/** In each node's own document, by name. It is only for listing and finding rules and their signatures: a node runs what is in its own file. */
export const rulesCollection = defineCollection({ name: "rules", schema: publishedRuleSchema });

/** The rules of all members, including those that are down. */
export function publishedRules({
  documents,
  nodes,
}: Pick<RulesContext, "documents" | "nodes">): PlacedRule[] {
  return nodes.all().flatMap((node) =>
    documents
      .node(node)
      .collection(rulesCollection)
      .all()
      .map((rule) => ({ ...rule, node })),
  );
}

export type RuleStatus = Pick<Rule, "activity" | "lastFiredAt" | "problem" | "status">;

export function viewOf({ author, node, spec, updatedAt }: PlacedRule, status: RuleStatus): Rule {
  return { ...spec, runsOn: node, author, updatedAt, ...status };
}
