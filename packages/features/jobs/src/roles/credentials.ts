// The credentials of a run whose job has a role. Both are this node's signature, which is deterministic. So nothing is stored,
// and a token still works after the peer has restarted.
import type { SelfReportSigner } from "@pi-controller/mesh";
import type { NodeId } from "@pi-controller/schema";

const TOKEN_PREFIX = "picjob_";
const EVIDENCE_PREFIX = "job-run:";

type Signer = Pick<SelfReportSigner, "sign">;

/** The bearer token with which a run calls its own node. It is bound to one revision, so a changed job gives it no new rights. */
export function runToken(signer: Signer, run: string, revision: number): string {
  return `${TOKEN_PREFIX}${run}.${signature(signer, "token", run, String(revision))}`;
}

/** Lets one other node fetch the run's signed job, from which it works out the run's rights for itself. */
export function runEvidence(signer: Signer, run: string, audience: NodeId): string {
  return `${EVIDENCE_PREFIX}${run}.${signature(signer, "evidence", run, audience)}`;
}

/** @returns the id of the run that a token claims to be for; undefined for a token of another kind */
export function runOfToken(token: string): string | undefined {
  return runAfter(TOKEN_PREFIX, token);
}

/** Like `runOfToken`, for evidence. */
export function runOfEvidence(evidence: string): string | undefined {
  return runAfter(EVIDENCE_PREFIX, evidence);
}

function runAfter(prefix: string, text: string): string | undefined {
  return text.startsWith(prefix) ? text.slice(prefix.length).split(".", 1)[0] : undefined;
}

function signature(signer: Signer, kind: string, run: string, detail: string): string {
  const text = `pi-controller/jobs/run-${kind}/1\n${run}\n${detail}`;
  return Buffer.from(signer.sign(Buffer.from(text))).toString("base64url");
}
