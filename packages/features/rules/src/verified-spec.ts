import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import type { PlacedRule, PlacedSpec } from "./published.ts";
import { claimOf, signedTextOf } from "./signature.ts";

export type VerifierComponents = Pick<RuleSignaturesContext, "nodes" | "signatures"> &
  Pick<RulesPorts, "rights">;

/** A published rule as a user has signed it; undefined if this node has never found a valid signature for it. It does not vouch for the published signature. */
export async function verifiedSpec(
  { nodes, rights, signatures }: VerifierComponents,
  copy: PlacedRule,
): Promise<PlacedSpec | undefined> {
  // A node verifies its own rules when they are saved.
  if (copy.node === nodes.self) return copy.spec;
  const signed = signedTextOf(copy);
  if (signed === undefined) return undefined;
  const { digest, spec } = signed;
  if (await signatures.wasAccepted(digest)) return spec;
  const problem = await signatures.problemOf(claimOf(signed, rights));
  return problem === undefined ? spec : undefined;
}
