import { powerActionsOf, type RuleSpec } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";

/** Names a node that a rule could not take down. A Pi that is set up again is a new node, even with its old name. */
export function missingTarget({ nodes }: Pick<RulesComponents, "nodes">, spec: RuleSpec): string | undefined {
  const targets = powerActionsOf(spec).flatMap((action) => action.nodes ?? []);
  if (targets.every((node) => nodes.all().includes(node))) return undefined;
  return "Edit the rule: it restarts or shuts down a node that is no longer in the mesh";
}
