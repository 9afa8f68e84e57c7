import { type Signer, signRecord } from "@pi-controller/feature/signing";
import type { NodeId } from "@pi-controller/schema";
import type { RuleSpec } from "../contract/index.ts";
import type { SignedRule } from "../published.ts";
import { digestOfText } from "./text-signatures.ts";

/** Signs a rule for one node, as releases up to 0.4.0 did. */
export async function signText(spec: RuleSpec, node: NodeId, signer: Signer): Promise<SignedRule> {
  const text = JSON.stringify(spec);
  return { text, signature: await signRecord(signer, digestOfText(node, text)), jobGrants: {} };
}
