import { MeshError, PROTOCOL } from "@pi-controller/schema";
import { deriveKey, fromBase64Url } from "../crypto/index.ts";
import type { Trust } from "./trust.ts";

/**
 * The 32-byte key of the mesh's network cipher and discovery tag. It is derived from the signature of the genesis, which
 * all members have, which never changes, and which only the authority can compute. So that signature must never be shown
 * to a stranger.
 *
 * @param protocol makes a peer with another protocol number a stranger
 */
export function networkKeyOf(trust: Pick<Trust, "envelopes">, protocol: number = PROTOCOL): Uint8Array {
  const [genesis] = trust.envelopes(["genesis"]);
  const signature = fromBase64Url(genesis?.signatures[0]?.value ?? "", 64);
  if (signature === undefined) throw new MeshError("DATA_LOSS", "The mesh's genesis statement is missing");
  return deriveKey(signature, `network key of protocol ${protocol}`);
}
