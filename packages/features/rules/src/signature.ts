import { hash } from "node:crypto";
import { type NodeId, parseJson } from "@pi-controller/schema";
import { type PlacedRule, type PlacedSpec, placedSpecSchema, type SignedRule } from "./published.ts";
import { leadOf } from "./shares.ts";

/**
 * The digest that an author signs. The rule's nodes keep the signature, to look up the author's current rights.
 *
 * @param node the rule's only node, or its lead. The text names the others
 */
export function digestOf(node: NodeId, text: string): string {
  return hash("sha256", `rule\n${node}\n${text}`);
}

/** What the signature of a published rule claims to cover. Any member can write to that copy, so the caller has to verify it. */
export function signedTextOf({
  node,
  signed,
  spec: { name },
}: PlacedRule): (SignedRule & { readonly digest: string; readonly spec: PlacedSpec }) | undefined {
  const spec = signed && placedSpecSchema.safeParse(parseJson(signed.text)).data;
  if (signed === undefined || spec?.name !== name) return undefined;
  return { ...signed, spec, digest: digestOf(leadOf(spec, node), signed.text) };
}
