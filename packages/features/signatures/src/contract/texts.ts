// Texts that the peer, pictl and the web UI share.
import type { SignatureProblem } from "@pi-controller/schema";
import type { Dependent, RemovalPlan } from "./removals.ts";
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

export const lapseReasons: Readonly<Record<SignatureProblem, string>> = {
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

/** A few words on why a record has lapsed, or "valid". */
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

export interface PlanSection {
  readonly heading: string;
  readonly lines: readonly string[];
}

/** Groups the dependents of a removal by what becomes of them. Empty groups are left out. */
export function planSections({ items, unlisted }: RemovalPlan, takesOver: boolean): PlanSection[] {
  const taken = items.filter(({ obstacle }) => takesOver && obstacle === null);
  const left = items.filter((item) => !taken.includes(item));
  const lineOf = ({ description, obstacle }: Dependent) =>
    takesOver && obstacle !== null ? `${description} (not taken over: ${obstacle})` : description;
  const isJob = ({ kind }: Dependent) => kind === "job";
  return [
    {
      heading: "These jobs become yours, and keep running their commands",
      lines: taken.filter(isJob).map(lineOf),
    },
    {
      heading: "These become yours, and keep running",
      lines: taken.filter((item) => !isJob(item)).map(lineOf),
    },
    { heading: "These stop", lines: left.filter(({ stops }) => stops).map(lineOf) },
    {
      heading: "These stay in effect, but new nodes ignore them until you renew their signatures",
      lines: left.filter(({ stops, isUnsigned }) => !stops && !isUnsigned).map(lineOf),
    },
    {
      heading: "These go on",
      lines: left.filter(({ stops, isUnsigned }) => !stops && isUnsigned).map(lineOf),
    },
    { heading: "The list may be incomplete", lines: unlisted },
  ].filter(({ lines }) => lines.length > 0);
}

export function canTakeOver({ items }: RemovalPlan): boolean {
  return items.some(({ obstacle }) => obstacle === null);
}
