// Release 0.4.0 kept the latest change of each rule in the collection `rule-changes`.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Edit, Formerly } from "@pi-controller/feature/resources";
import { formerSource, lineageField, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { nodeIdSchema, parseJson, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { digestOfSpec, type EarlierText, rightToMake } from "../change.ts";
import { MAX_ACTIONS, ruleNameSchema } from "../contract/index.ts";
import { placedSpecSchema, signedRuleSchema } from "../published.ts";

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
    /** The digest of the text that a cancellation goes back to, or null if the rule is new. */
    earlier: z.string().max(64).nullable().optional(),
    earlierRule: rule.pick({ text: true, nodes: true, followsZone: true }).optional(),
    /** No longer used, but the signature covers it. */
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
    rights: [rightToMake(change)],
    content: action === "delete" ? null : { name, action, rule, isCancellation },
  };
});

export const formerChanges: Formerly = { sources: withLostEdits(source) };

/**
 * What cancelling a change of 0.4.0 goes back to. It has signed only the digest, unless it moved the rule to another node.
 *
 * @param copies any of these counts if it has that digest
 * @returns null if the rule is new; undefined if the text is not known, or the edit is not of that release
 */
export function textBeforeFormer(
  { record }: Edit,
  copies: readonly EarlierText[],
): EarlierText | null | undefined {
  if (!("former" in record)) return undefined;
  // `source` has validated the record.
  const { earlier, earlierRule } = record.former as Pick<FormerChange, "earlier" | "earlierRule">;
  if (earlier === null) return null;
  const { followsZone, nodes: [node] = [], text = "" } = earlierRule ?? {};
  const spec = placedSpecSchema.safeParse(parseJson(text)).data;
  const included = spec === undefined || node === undefined ? [] : [{ followsZone, node, spec }];
  return [...included, ...copies].find((each) => digestOfSpec(each.spec) === earlier);
}

function withBody({ signature: _signature, text, ...rule }: NonNullable<FormerChange["rule"]>): object {
  return { ...rule, body: parseJson(text) };
}
