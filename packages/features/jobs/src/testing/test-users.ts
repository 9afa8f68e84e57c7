// Users and signatures for tests. A signature is the user, the digest, an expiry and the time of signing, in plain text.
import type { CallContext, Requester, UserEvidence } from "@pi-controller/procedures";
import { accessModelOf, type BuiltInRoleName, MeshError, rulesAllow } from "@pi-controller/schema";
import { manifest } from "../manifest.ts";

const { builtInRoles } = accessModelOf([manifest]);

/** A user who is named after their role. */
function requesterOf(role: BuiltInRoleName): Requester {
  return {
    userName: role,
    userId: role,
    refusal: (access) =>
      rulesAllow(builtInRoles[role].rules, access) ? undefined : `${role} may not do that`,
  };
}

/** What has happened to the signers. Each time is on the wall clock, and affects the signatures made up to it. */
export interface SignerHistory {
  passwordChangedAtMs?: number;
  nodeRevokedAtMs?: number;
  userRemovedAtMs?: number;
}

export function testEvidence(now: () => number, history: SignerHistory): UserEvidence {
  const predates = (signature: string, timeMs = -1): boolean => Number(signature.split(" ")[3]) <= timeMs;
  return {
    verify: async (role) => requesterOf(role as BuiltInRoleName),
    async verifyIntent(signature, digest, options) {
      const [role, signed, untilMs] = signature.split(" ");
      const isValid = signed === digest && (options?.isLasting === true || now() <= Number(untilMs));
      if (!isValid || Object.values(history).some((timeMs) => predates(signature, timeMs)))
        throw new MeshError("UNAUTHENTICATED", "The signature is not valid");
      return requesterOf(role as BuiltInRoleName);
    },
    recallIntent: (signature) => ({
      signer: predates(signature, history.userRemovedAtMs)
        ? undefined
        : requesterOf(signature.split(" ")[0] as BuiltInRoleName),
      isNodeMember: !predates(signature, history.nodeRevokedAtMs),
    }),
  };
}

export function testCall(
  role: BuiltInRoleName,
  now: () => number,
  loginLeftMs = Number.POSITIVE_INFINITY,
): CallContext {
  return {
    requester: requesterOf(role),
    correlationId: `request-of-${role}`,
    idempotencyKey: undefined,
    timeoutMs: 10_000,
    evidence: async () => role,
    async signIntent(digest, validForMs) {
      if (validForMs > loginLeftMs)
        throw new MeshError("FAILED_PRECONDITION", "Your login or token expires earlier");
      return `${role} ${digest} ${now() + validForMs} ${now()}`;
    },
  };
}
