import { createHmac } from "node:crypto";
import { type EnrolmentKnock, type NodeId, PROTOCOL } from "@pi-controller/schema";
import { deriveKey, inDomain, utf8 } from "../../crypto/index.ts";

export const NONCE_BYTES = 32;
export const PROOF_BYTES = 32;

const CONTEXT = `pi-controller enrolment ${PROTOCOL}`;

/** One conversation between a member and a pending node. A proof is valid only in its own conversation. */
export interface Conversation {
  /** The mesh that the pending node is to become a member of. */
  readonly meshId: string;
  /** The dialler, as authenticated by the handshake. It is the member's throwaway identity for this contact. */
  readonly member: NodeId;
  /** The dialled node, as authenticated by the handshake. */
  readonly pending: NodeId;
  readonly memberNonce: Uint8Array;
  readonly pendingNonce: Uint8Array;
}

/** The proving side, which prevents reflection of the other side's proof. */
export type Side = "member" | "pending";

/**
 * The bytes that a proof covers. Fields are length-prefixed, so different conversations never collide.
 *
 * @param said additional data that is sent with the proof and covered by it
 */
export function transcriptOf(
  conversation: Conversation,
  side: Side,
  said: Uint8Array = new Uint8Array(),
): Uint8Array {
  const { meshId, member, pending, memberNonce, pendingNonce } = conversation;
  const texts = [CONTEXT, side, meshId, member, pending].map(utf8);
  return Buffer.concat([...texts, memberNonce, pendingNonce, said].flatMap((part) => [lengthOf(part), part]));
}

/**
 * Derives the shared key from a set-up code.
 *
 * @param code in canonical form
 */
export function codeKey(code: string): Uint8Array {
  return deriveKey(utf8(code), "enrolment set-up code", PROOF_BYTES);
}

/** Proves knowledge of the key for one conversation (HMAC-SHA256, RFC 2104). */
export function proofOf(key: Uint8Array, transcript: Uint8Array): Uint8Array {
  return createHmac("sha256", key).update(transcript).digest();
}

function lengthOf(part: Uint8Array): Uint8Array {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(part.byteLength);
  return bytes;
}

/** The bytes of a join request that the join token signs: all fields except the signature. */
export function joinRequestBytes(knock: Omit<EnrolmentKnock, "signature">): Uint8Array {
  const { node, name, joinToken, addresses, at } = knock;
  return inDomain("enrolment knock", JSON.stringify([node, name, joinToken, addresses, at]));
}

/** The bytes that a node signs when it asks whether it was revoked. */
export function revocationQuestionBytes(meshId: string, node: NodeId): Uint8Array {
  return inDomain("revocation question", JSON.stringify([meshId, node]));
}
