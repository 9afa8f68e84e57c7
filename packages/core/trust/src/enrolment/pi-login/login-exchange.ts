// How a member gets a pending node's set-up code for the Pi's login. Neither the password nor its hash is sent.
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type CpaceInput, startCpace } from "../../crypto/cpace.ts";
import { deriveKey, parseSetupCode, seal, toBase64Url, unseal, utf8 } from "../../crypto/index.ts";
import type { LoginAnswer, LoginMessage } from "../protocol/messages.ts";
import type { HashedLogin } from "./login-gate.ts";

const PURPOSE = "enrolment login";

/** The ids that the connection's handshake has authenticated. */
export interface Parties {
  readonly member: NodeId;
  readonly pending: NodeId;
}

/**
 * The member's side.
 *
 * @param nonce random, and used once
 * @returns the message to send, and a function that opens the answer. That returns undefined unless the node has the same login
 */
export function requestCode(login: HashedLogin, parties: Parties, nonce: Uint8Array) {
  const party = startCpace(inputOf("initiator", login, parties, nonce));
  const message: LoginMessage = { nonce: toBase64Url(nonce), share: toBase64Url(party.share) };
  const open = ({ sealedCode, share }: LoginAnswer): string | undefined => {
    const key = party.finish(Buffer.from(share, "base64url"));
    if (key === undefined) return undefined;
    try {
      return parseSetupCode(Buffer.from(unseal(deriveKey(key, PURPOSE), sealedCode, PURPOSE)).toString());
    } catch (error) {
      if (error instanceof MeshError) return undefined;
      throw error;
    }
  };
  return { message, open };
}

/**
 * The pending node's side: seals the code so that only a member with the same login can open it.
 *
 * @throws MeshError INVALID_ARGUMENT if the member's share is invalid
 */
export function sealCode(
  code: string,
  login: HashedLogin,
  parties: Parties,
  { nonce, share }: LoginMessage,
): LoginAnswer {
  const party = startCpace(inputOf("responder", login, parties, Buffer.from(nonce, "base64url")));
  const key = party.finish(Buffer.from(share, "base64url"));
  if (key === undefined)
    throw new MeshError("INVALID_ARGUMENT", "Invalid login: share is not a valid element");
  return { share: toBase64Url(party.share), sealedCode: seal(deriveKey(key, PURPOSE), utf8(code), PURPOSE) };
}

function inputOf(
  role: CpaceInput["role"],
  { hash, userName }: HashedLogin,
  { member, pending }: Parties,
  session: Uint8Array,
): CpaceInput {
  const password = utf8(JSON.stringify([userName, hash]));
  return { role, password, channel: utf8(JSON.stringify([PURPOSE, member, pending])), session };
}
