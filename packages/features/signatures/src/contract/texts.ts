// Texts that the peer, pictl and the web UI share.
import type { SignatureProblem } from "@pi-controller/schema";
import type { SignatureView } from "./signatures.ts";

const PEER_ID = /^12D3KooW\w{44}$/;

const problemLabels: Readonly<Record<SignatureProblem, string>> = {
  "node-removed": "node removed",
  "user-removed": "user disabled or removed",
  "right-lost": "user lost a right",
  "credential-revoked": "credential revoked",
  "credential-unknown": "credential gone",
  "login-ended": "earlier password",
  invalid: "invalid signature",
};

export const reviewReasons: Readonly<Record<SignatureProblem, string>> = {
  "node-removed": "It was signed on a node that is no longer in the mesh",
  "user-removed": "The user who signed it was disabled or removed",
  "right-lost": "The user who signed it no longer has the necessary rights",
  "credential-revoked": "The API token, certificate or OpenID provider that it was signed with was revoked",
  "credential-unknown": "The API token or certificate that it was signed with no longer exists",
  "login-ended": "It was signed with an earlier password, or before its user was disabled",
  invalid: "Its signature is not valid",
};

export const RENEWAL_WARNING =
  "Records that were signed on a stolen node or with a stolen token may be the thief's. Renew only what you recognize.";

/** A few words on why a record is up for review, or "valid". */
export function statusOf({ problem, verified }: SignatureView): string {
  if (problem === null) return "valid";
  return verified ? problemLabels[problem.code] : `${problemLabels[problem.code]}, unverified`;
}

/** The node that a record was signed on. The mesh forgets the name of a removed node, and reports its id. */
export function nodeOf({ problem, signedOn }: SignatureView): string | null {
  if (signedOn === null || !PEER_ID.test(signedOn)) return signedOn;
  const isRemoved = problem !== null && problem.code !== "invalid";
  return `${isRemoved ? "a removed" : "an unknown"} node (…${signedOn.slice(-8)})`;
}

export function countRecords(count: number): string {
  return `${count} ${count === 1 ? "record" : "records"}`;
}
