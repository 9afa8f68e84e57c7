import { parseJson } from "@pi-controller/schema";
import { rightsToRun } from "./contract/index.ts";
import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import { type PlacedRule, type PlacedSpec, placedSpecSchema } from "./published.ts";
import { leadOf } from "./shares.ts";
import { digestOf } from "./signature.ts";

export type VerifierComponents = Pick<RuleSignaturesContext, "nodes" | "signatures"> &
  Pick<RulesPorts, "rights">;

/** A published rule as its author has signed it; undefined if this node has never found that signature valid. */
export async function verifiedSpec(
  { nodes, rights, signatures }: VerifierComponents,
  { node, signed, spec: published }: PlacedRule,
): Promise<PlacedSpec | undefined> {
  // A node verifies its own rules when they are saved.
  if (node === nodes.self) return published;
  const spec = signed && placedSpecSchema.safeParse(parseJson(signed.text)).data;
  if (signed === undefined || spec?.name !== published.name) return undefined;
  const digest = digestOf(leadOf(spec, node), signed.text);
  if (await signatures.wasAccepted(digest)) return spec;
  const problem = await signatures.problemOf({
    digest,
    signature: signed.signature,
    rights: rightsToRun(spec, rights),
  });
  return problem === undefined ? spec : undefined;
}
