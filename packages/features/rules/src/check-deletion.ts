import { briefly } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { checkDeleteAtNode } from "./messages.ts";
import { hasCode } from "./node-calls.ts";
import type { RulesComponents } from "./ports.ts";
import type { RuleState } from "./progress.ts";

/**
 * Asks a rule's nodes, which must all be up. A stored deletion takes effect sooner or later, so there must be none that they all refuse.
 *
 * @returns whether every one of them would delete the rule now
 * @throws MeshError as the first node, if all of them refuse
 */
export async function checkDeletion(
  { calls }: Pick<RulesComponents, "calls">,
  { name, running, waiting }: RuleState,
  call: CallContext,
): Promise<boolean> {
  // Only an edit replaces a pending change.
  if (waiting.length > 0) return false;
  // `Delivery.check` has asked a rule's only node.
  if (running.length <= 1) return true;
  const results = await Promise.allSettled(
    running.map(({ node }) => calls.call(checkDeleteAtNode, { node, name }, briefly(call))),
  );
  const errors = results.flatMap((result): unknown[] =>
    result.status === "rejected" ? [result.reason] : [],
  );
  // A node that is merely slow will apply the deletion.
  if (errors.length === results.length && !errors.some((error) => hasCode(error, "DEADLINE_EXCEEDED")))
    throw errors[0];
  return errors.length === 0;
}
