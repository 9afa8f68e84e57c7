// A node signs a stop as a witness when the user's credentials cannot sign.
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";
import type { Setting } from "./setting.ts";

/** Domain separation prefix. Like all others, it starts with `pi-controller`. */
const WITNESS_DOMAIN = "pi-controller gpio stop v1\0";

export function witnessOf(signer: SelfReportSigner, node: NodeId, digest: string): Setting["witness"] {
  const bytes = Buffer.from(WITNESS_DOMAIN + digest);
  return { node, signature: Buffer.from(signer.sign(bytes)).toString("base64url") };
}

export function isWitnessed(
  { isMember, signer }: { readonly isMember: (node: NodeId) => boolean; readonly signer: SelfReportSigner },
  { witness }: Setting,
  digest: string,
): boolean {
  if (witness === null || !isMember(witness.node)) return false;
  const bytes = Buffer.from(WITNESS_DOMAIN + digest);
  return signer.verify(witness.node, bytes, Buffer.from(witness.signature, "base64url"));
}
