import type { Principal, SecurityUseCases } from "@pi-controller/access";
import type { CallAudit, JobRuns, Requester, UserEvidence } from "@pi-controller/procedures";
import type { SecurityPorts } from "./feature-ports.ts";

/** Verifies a caller's identity and rights, using the security use cases. */
export function userEvidence(
  { authorize, evidence, intents }: Pick<SecurityUseCases, "authorize" | "evidence" | "intents">,
  verifyController: SecurityPorts["verifyController"],
): UserEvidence {
  const requesterOf = (principal: Principal): Requester => ({
    userName: principal.userName,
    userId: principal.userId,
    credentialId: principal.credentialId,
    refusal: (access) => authorize(principal, access),
  });
  return {
    verify: async (text, from) => verifyController(text) ?? requesterOf(await evidence.verify(text, from)),
    verifyIntent: async (signature, digest, { isLasting } = { isLasting: false }) =>
      requesterOf(
        await (isLasting ? intents.verifyLasting(signature, digest) : intents.verify(signature, digest)),
      ),
    recallIntent(signature) {
      const { signer, ...facts } = intents.recall(signature);
      return { ...facts, signer: signer && requesterOf(signer) };
    },
  };
}

/** Security is assembled before the features, so the one that runs jobs is looked up at each use. */
export function deferredJobRuns(jobRuns: () => JobRuns): JobRuns {
  return {
    ofToken: (token) => jobRuns().ofToken(token),
    ofEvidence: (evidence, from) => jobRuns().ofEvidence(evidence, from),
    evidenceFor: (run, audience) => jobRuns().evidenceFor(run, audience),
  };
}

/** Records calls from users on other nodes in this node's audit log. */
export function callAudit({ audit }: Pick<SecurityUseCases, "audit">): CallAudit {
  return {
    record({ code, correlationId, from, outcome, procedure, requester, target }) {
      audit.record({
        actor: requester?.userName ?? from,
        userId: requester?.userId ?? null,
        via: "jwt",
        address: from,
        action: procedure,
        target,
        outcome,
        detail: code ?? "requested over the mesh",
        correlationId,
      });
    },
  };
}
