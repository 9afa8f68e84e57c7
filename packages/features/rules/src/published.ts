import { defineCollection } from "@pi-controller/document";
import { type NodeId, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { type Rule, ruleSpecSchema } from "./contract/index.ts";
import type { RulesContext } from "./ports.ts";

export const publishedRuleSchema = z.object({
  spec: ruleSpecSchema,
  author: z.string().max(256),
  updatedAt: timestampSchema,
  /** Changes with every save, even while the clock stands still. */
  revision: z.string().max(64),
});
export type PublishedRule = z.infer<typeof publishedRuleSchema>;
export type PlacedRule = PublishedRule & { readonly node: NodeId };

/** In each node's own document, by name. It is only for listing and finding rules: a node runs what is in its own file. */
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
