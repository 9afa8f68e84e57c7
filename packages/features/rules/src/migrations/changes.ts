// Release 0.4.0 kept the latest change of each rule in the collection `rule-changes`.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { lineageField } from "@pi-controller/feature/lineage";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { nodeIdSchema, parseJson, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_ACTIONS, ruleNameSchema } from "../contract/index.ts";
import { signedRuleSchema } from "../published.ts";

function changeSchema() {
  const rule = signedRuleSchema.extend({
    nodes: z.array(nodeIdSchema).min(1).max(MAX_ACTIONS),
    followsZone: z.literal(true).optional(),
  });
  return z.object({
    name: ruleNameSchema,
    version: z.int().min(1),
    action: z.enum(["create", "update", "disable", "delete", "keep"]),
    rule: rule.optional(),
    replaces: z.record(nodeIdSchema, z.string().max(64)),
    olderNodes: z.array(nodeIdSchema).optional(),
    isCancellation: z.literal(true).optional(),
    author: z.string().max(256),
    savedAt: timestampSchema,
    signature: z.string().max(8_192),
    ...lineageField,
    // These three are no longer used, but the signature covers them.
    earlier: z.string().max(64).nullable().optional(),
    earlierRule: rule.pick({ text: true, nodes: true, followsZone: true }).optional(),
    textEdit: z.object({ version: z.int(), ...lineageField }).optional(),
  });
}
export type FormerChange = z.infer<ReturnType<typeof changeSchema>>;

export function digestOfFormer(change: Omit<FormerChange, "signature">): string {
  return hash("sha256", `rule-change\n${canonicalJson({ ...change, signature: undefined })}`);
}

const source = formerSource("rule-changes", changeSchema, (change) => {
  const { action, author, isCancellation, lineage, name, replaces, savedAt, signature, version } = change;
  const rule = change.rule && withBody(change.rule);
  return {
    name,
    version,
    lineage,
    signature,
    digest: digestOfFormer(change),
    changedAt: savedAt,
    changedBy: author,
    holders: replaces,
    content: action === "delete" ? null : { name, action, rule, isCancellation },
  };
});

export const formerChanges: Formerly = { sources: withLostEdits(source) };

function withBody({ text, ...rule }: NonNullable<FormerChange["rule"]>): object {
  return { ...rule, body: parseJson(text) };
}
