// Requests from the node that a user is connected to, to the node that runs a rule.
import { procedure, type Right } from "@pi-controller/procedures/contract";
import { type NodeId, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { explanationSchema, ruleNameSchema, ruleSchema } from "./contract/index.ts";
import { type PublishedRule, type SignedRule, signedRuleSchema } from "./published.ts";

const at = ({ node }: { node: NodeId }): NodeId => node;
const target = z.strictObject({ node: nodeIdSchema, name: ruleNameSchema });
const savedSchema = z.object({ rule: ruleSchema, revision: z.string().max(64) });
export type Saved = z.infer<typeof savedSchema>;
const may = (verb: Right["verb"]): Right => ({ verb, resource: "rules", name: "name" });

/** A rule that nobody has signed yet, as JSON. */
const proposalSchema = target.extend({ text: signedRuleSchema.shape.text });
export type Proposal = z.infer<typeof proposalSchema>;

export type Submission = Proposal & SignedRule & Pick<PublishedRule, "followsZone">;

export interface Replacement extends Submission {
  /** The revision that the node must still have, or null for none. */
  readonly replaces?: string | null;
  readonly isRenewal?: boolean | undefined;
}

export const checkAddAtNode = procedure({
  name: "rule-node.check-add",
  summary: "Check that this node would store a new rule",
  input: proposalSchema,
  output: z.null(),
  right: { verb: "create", resource: "rules" },
  effect: "read",
  at,
});

export const checkReplaceAtNode = procedure({
  name: "rule-node.check-replace",
  summary: "Check that this node would store a changed rule",
  input: proposalSchema,
  output: z.null(),
  right: may("update"),
  effect: "read",
  at,
});

export const checkDeleteAtNode = procedure({
  name: "rule-node.check-delete",
  summary: "Check that this node would delete a rule",
  input: target,
  output: z.null(),
  right: may("delete"),
  effect: "read",
  at,
});

export const disableAtNode = procedure({
  name: "rule-node.disable",
  summary: "Disable a rule of this node",
  input: target,
  output: savedSchema,
  right: may("update"),
  at,
});

export const definitionAtNode = procedure({
  name: "rule-node.definition",
  summary: "Return a rule of this node to a user who is about to change it",
  input: target,
  output: ruleSchema,
  right: may("update"),
  effect: "read",
  at,
});

export const deleteAtNode = procedure({
  name: "rule-node.delete",
  summary: "Delete a rule of this node",
  input: target,
  output: z.null(),
  right: may("delete"),
  at,
});

export const getAtNode = procedure({
  name: "rule-node.get",
  summary: "Show a rule of this node",
  input: target,
  output: ruleSchema.nullable(),
  right: may("get"),
  at,
});

export const explainAtNode = procedure({
  name: "rule-node.explain",
  summary: "Explain a rule of this node",
  input: target,
  output: explanationSchema,
  right: may("get"),
  at,
});

export const listAtNode = procedure({
  name: "rule-node.list",
  summary: "List the rules of this node",
  input: z.strictObject({ node: nodeIdSchema }),
  output: z.array(ruleSchema),
  right: { verb: "list", resource: "rules" },
  at,
});
