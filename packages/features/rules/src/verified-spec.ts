import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import type { PlacedRule, PlacedSpec } from "./published.ts";
import { claimOf, signedTextOf } from "./signature.ts";

export type VerifierComponents = Pick<RuleSignaturesContext, "nodes" | "signatures"> &
  Pick<RulesPorts, "rights">;

/** Like `genuineSpecOf`, but it trusts this node's own rules, which were verified when they were saved. */
export async function verifiedSpec(
  components: VerifierComponents,
  copy: PlacedRule,
): Promise<PlacedSpec | undefined> {
  return copy.node === components.nodes.self ? copy.spec : genuineSpecOf(components, copy);
}

/** A published rule as a user has signed it; undefined if this node has never found a valid signature for it. It does not vouch for the published signature. */
export async function genuineSpecOf(
  { rights, signatures }: Omit<VerifierComponents, "nodes">,
  copy: PlacedRule,
): Promise<PlacedSpec | undefined> {
  const signed = signedTextOf(copy);
  if (signed === undefined) return undefined;
  const { digest, spec } = signed;
  if (await signatures.wasAccepted(digest)) return spec;
  const problem = await signatures.problemOf(claimOf(signed, rights));
  return problem === undefined ? spec : undefined;
}
