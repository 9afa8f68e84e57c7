import { procedure } from "@pi-controller/procedures/contract";
import { newerFeatureOf, type Rule } from "../contract/index.ts";
import { listAtNode } from "../messages.ts";

/** Only answered, never sent. 0.2.0 lists rules with it, and 0.3.0 saves no rule with a condition on a node that lacks it. */
export const olderListAtNode = procedure({
  name: "rule-node.list-all",
  summary: "List the rules of this node that release 0.2.0 can read",
  input: listAtNode.input,
  output: listAtNode.output,
  right: listAtNode.right,
  at: ({ node }) => node,
});

/** Nodes of 0.2.0 drop a whole list that has a rule which they cannot read. */
export function withoutNewer(rules: readonly Rule[]): Rule[] {
  return rules.filter((rule) => newerFeatureOf(rule) === undefined);
}
