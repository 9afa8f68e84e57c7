import { rightsToRun } from "./contract/index.ts";
import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import type { PlacedRule, PlacedSpec } from "./published.ts";
import { signedTextOf } from "./signature.ts";

export type VerifierComponents = Pick<RuleSignaturesContext, "nodes" | "signatures"> &
  Pick<RulesPorts, "rights">;

/** A published rule as its author has signed it; undefined if this node has never found that signature valid. */
export async function verifiedSpec(
  { nodes, rights, signatures }: VerifierComponents,
  copy: PlacedRule,
): Promise<PlacedSpec | undefined> {
  // A node verifies its own rules when they are saved.
  if (copy.node === nodes.self) return copy.spec;
  const signed = signedTextOf(copy);
  if (signed === undefined) return undefined;
  const { digest, signature, spec } = signed;
  if (await signatures.wasAccepted(digest)) return spec;
  const problem = await signatures.problemOf({ digest, signature, rights: rightsToRun(spec, rights) });
  return problem === undefined ? spec : undefined;
}
