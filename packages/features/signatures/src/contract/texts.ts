// Texts that pictl and the web UI share.
import type { SignatureProblem } from "@pi-controller/schema";
import type { SignatureView } from "./signatures.ts";

const problemLabels: Readonly<Record<SignatureProblem, string>> = {
  "node-removed": "node removed",
  "user-removed": "user disabled or removed",
  "right-lost": "user lost a right",
  "credential-revoked": "credential revoked",
  "credential-unknown": "credential gone",
  "login-ended": "earlier password",
  invalid: "invalid signature",
};

export const RENEWAL_WARNING =
  "Records that were signed on a stolen node or with a stolen token may be the thief's. Sign only what you recognize.";

/** A few words on why a record needs signing again, or "valid". */
export function statusOf({ problem, verified }: SignatureView): string {
  if (problem === null) return "valid";
  return verified ? problemLabels[problem.code] : `${problemLabels[problem.code]}, unverified`;
}

export function countRecords(count: number): string {
  return `${count} ${count === 1 ? "record" : "records"}`;
}
