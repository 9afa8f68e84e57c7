import type { UserSignatures } from "@pi-controller/feature";
import { refusalOf } from "@pi-controller/feature/signing";
import type { CallContext, Requester, UserEvidence } from "@pi-controller/procedures";
import { type Access, MeshError, rulesAllow } from "@pi-controller/schema";

type Rules = Parameters<typeof rulesAllow>[0];

const ALL: Rules = [{ verbs: ["*"], resources: ["*"] }];
/** More users with all rights, like ada, to compete with each other. */
export const rivals = ["bea", "cleo", "dan", "eve"] as const;

/** `ada` has all rights, `mona` can read and watch, `tom` has all rights in the namespace `plant`, `nemo` has none. */
const rulesOf: Readonly<Record<string, Rules>> = {
  ada: ALL,
  ...Object.fromEntries(rivals.map((name) => [name, ALL])),
  mona: [{ verbs: ["get", "list", "watch"], resources: ["gpio", "gpio-stops"] }],
  tom: [{ verbs: ["*"], resources: ["gpio", "gpio-quotas"], namespaces: ["plant"] }],
  nemo: [],
};

export function requesterOf(userName: string): Requester {
  return {
    userName,
    userId: `user-${userName.padEnd(16, "0")}`,
    refusal: (access: Access) =>
      rulesAllow(rulesOf[userName] ?? [], access)
        ? undefined
        : `${userName} has no right to ${access.verb} ${access.resource}`,
  };
}

/** Plain text replaces signatures: evidence is `proof-of-<name>`, and an intent is `<name>/<digest>`. */
export const evidence: UserEvidence = {
  async verify(text) {
    const name = /^proof-of-(\w+)$/.exec(text)?.[1];
    if (name === undefined) throw new MeshError("UNAUTHENTICATED", "The token is not valid");
    return requesterOf(name);
  },
  async verifyIntent(signature, digest) {
    const [name = "", signed] = signature.split("/");
    if (signed !== digest || rulesOf[name] === undefined) {
      throw new MeshError("UNAUTHENTICATED", "The signature is not valid");
    }
    return requesterOf(name);
  },
  recallIntent: (signature) => ({
    signer: requesterOf(signature.split("/")[0] ?? ""),
    userId: signature.split("/")[0] ?? "",
    isNodeTrusted: true,
    holdsRole: () => true,
    credential: "valid",
  }),
};

/** Verifies the same intents. Any other name is that of a user who was removed. */
export const signatures: Pick<UserSignatures, "problemOf" | "wasAccepted"> = {
  wasAccepted: async () => false,
  async problemOf({ digest, rights, signature }) {
    const [name = "", signed] = signature.split("/");
    if (signed !== digest) return "invalid";
    if (rulesOf[name] === undefined) return "user-removed";
    return refusalOf(requesterOf(name), rights) === undefined ? undefined : "right-lost";
  },
};

export const unchangingTrust = { view: {}, observe: () => () => {} };

/** @param given overrides of the defaults */
export function contextOf(userName = "ada", given: Partial<CallContext> = {}): CallContext {
  return {
    requester: requesterOf(userName),
    correlationId: "request-1",
    idempotencyKey: undefined,
    timeoutMs: 10_000,
    evidence: async () => `proof-of-${userName}`,
    signIntent: async (digest) => `${userName}/${digest}`,
    ...given,
  };
}
