import type { JobRun } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { TrustView } from "@pi-controller/trust";
import { effectiveRules, intersectRules } from "../authorize.ts";
import type { Principal } from "../caller.ts";
import { lastingSigner } from "../tokens/intents.ts";
import type { Bearer } from "./bearer.ts";

/** The longest name that records such as a pin's reservation can hold. */
const MAX_NAME_LENGTH = 64;

/**
 * Verifies the signatures behind a job's run. It acts under the job's name, with the rights that its role and its signers all have.
 *
 * @throws MeshError UNAUTHENTICATED
 */
export async function jobBearer(run: JobRun, view: TrustView): Promise<Bearer> {
  const signers = await Promise.all(
    run.intents.map(({ digest, signature }) => lastingSigner(signature, digest, view)),
  ).catch((error: unknown) => {
    throw error instanceof MeshError ? lostRole(run) : error;
  });

  function renewed(later: TrustView): Principal | undefined {
    if (signers.length === 0 || !run.isCurrent()) return undefined;
    let rules = effectiveRules([run.role], later, null);
    for (const signerIn of signers) {
      const signer = signerIn(later);
      if (signer === undefined) return undefined;
      rules = intersectRules(rules, signer.rules);
    }
    return {
      userId: null,
      userName: `job:${run.jobName}`.slice(0, MAX_NAME_LENGTH),
      roles: [run.role],
      rules,
      via: "job",
      credentialId: run.id,
      idleExpiresAt: null,
      expiresAt: null,
      canUnseal: false,
      rulesOnly: true,
    };
  }

  const principal = renewed(view);
  if (principal === undefined) throw lostRole(run);
  return { principal, renewed };
}

function lostRole({ jobName }: JobRun): MeshError {
  return new MeshError(
    "UNAUTHENTICATED",
    `The job ${jobName} has lost its role, because its signature is no longer valid. Renew it, or submit the job again`,
  );
}
