// A node stores and publishes a rule with the edit that has brought it, whose signature identifies the rule's author.
import type { Signed } from "@pi-controller/feature";
import { decodeAny, type Edit } from "@pi-controller/feature/resources";
import { type Access, type NodeId, parseJson } from "@pi-controller/schema";
import { specOfChange } from "./change.ts";
import { type RuleRights, rightsToRun, ruleResource } from "./contract/index.ts";
import { digestOfText } from "./migrations/text-signatures.ts";
import { type PlacedRule, type PlacedSpec, placedSpecSchema, type SignedRule } from "./published.ts";
import { unpacked } from "./room.ts";
import { leadOf } from "./shares.ts";

export interface SignedText extends SignedRule {
  readonly digest: string;
  /** Set for an edit, which only this user can sign. */
  readonly authorName: string | undefined;
  readonly spec: PlacedSpec;
}

/** Undefined if the text is a bare rule, as from a template or an earlier release. */
export function editIn({ signature, text }: Pick<SignedRule, "signature" | "text">): Edit | undefined {
  return decodeAny({ signature, text }, ruleResource.kind, []);
}

/** Reads the rule from a signed text, without verifying the signature. @returns undefined if the text has no rule for this node */
export function readSigned(signed: SignedRule, node: NodeId): SignedText | undefined {
  const edit = editIn(signed);
  const content = edit && ruleResource.spec.safeParse(edit.content).data;
  const rule = content?.rule;
  // The store checks the rights to run only the text that `specOfChange` returns.
  const spec = edit
    ? content && specOfChange(content)
    : placedSpecSchema.safeParse(parseJson(signed.text)).data;
  const nodes = rule?.nodes ?? spec?.placement?.shares.map((share) => share.node);
  if (spec === undefined || nodes?.includes(node) === false) return undefined;
  const digest = edit?.digest ?? digestOfText(leadOf(spec, node), signed.text);
  return { ...signed, digest, authorName: edit?.changedBy, spec };
}

/** By job. An edit has them in its text. */
export function grantsIn(signed: SignedRule): Readonly<Record<string, string>> {
  const edit = editIn(signed);
  return (edit ? ruleResource.spec.safeParse(edit.content).data?.rule : signed)?.jobGrants ?? {};
}

/** Like `readSigned`, for a published rule. Any member can write to that copy. */
export function signedTextOf({ node, signed, spec }: PlacedRule): SignedText | undefined {
  const read = signed && readSigned({ ...signed, text: unpacked(signed.text) }, node);
  return read?.spec.name === spec.name ? read : undefined;
}

/** What the signature has to prove. That a digest was once accepted says nothing about the signature beside it. */
export function claimOf(
  { authorName, digest, signature, spec }: SignedText,
  rights: RuleRights,
): Signed & { readonly rights: readonly Access[] } {
  return { authorName, digest, signature, rights: rightsToRun(spec, rights) };
}
