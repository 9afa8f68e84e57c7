// A node signs stops and confirmations itself, because not every credential that may stop outputs can sign.
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";
import type { Witness } from "./setting.ts";

/** Domain separation prefix. Like all others, it starts with `pi-controller`. */
const WITNESS_DOMAIN = "pi-controller gpio stop v1\0";

export function witnessOf(signer: SelfReportSigner, node: NodeId, digest: string): Witness {
  const bytes = Buffer.from(WITNESS_DOMAIN + digest);
  return { node, signature: Buffer.from(signer.sign(bytes)).toString("base64url") };
}

export function isWitnessed(
  { isMember, signer }: { readonly isMember: (node: NodeId) => boolean; readonly signer: SelfReportSigner },
  { witness }: { readonly witness: Witness | null },
  digest: string,
): boolean {
  if (witness === null || !isMember(witness.node)) return false;
  const bytes = Buffer.from(WITNESS_DOMAIN + digest);
  return signer.verify(witness.node, bytes, Buffer.from(witness.signature, "base64url"));
}
