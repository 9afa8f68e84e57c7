import type { SecurityUseCases } from "@pi-controller/access";
import type { Feature, UserSignatures } from "@pi-controller/feature";
import { refusalOf } from "@pi-controller/feature/signing";
import type { Logger } from "@pi-controller/runtime";
import type { AcceptedSignatures } from "./accepted-signatures.ts";

/** Creates the checks with which features verify users' signatures. */
export function userSignatures(
  { authorize, intents }: Pick<SecurityUseCases, "authorize" | "intents">,
  accepted: Pick<AcceptedSignatures, "add" | "has">,
): UserSignatures {
  const problemOf: UserSignatures["problemOf"] = async ({ authorName, digest, rights, signature }) => {
    const { problem, signer } = await intents.examine(signature, digest);
    if (signer === undefined) return problem;
    if (refusalOf({ refusal: (access) => authorize(signer, access) }, rights) !== undefined)
      return "right-lost";
    if (authorName !== undefined && authorName !== signer.userName) return "invalid";
    if (problem === undefined) await accepted.add(digest);
    return problem;
  };
  return { problemOf, wasAccepted: (digest) => accepted.has(digest) };
}

/** Lists the valid signatures of all features. One that fails is skipped, so that it cannot block a withdrawal of access. */
export async function validSignatures(features: readonly Feature[], logger: Logger): Promise<string[]> {
  const valid: string[] = [];
  for (const source of features.flatMap(({ signedRecords = [] }) => signedRecords)) {
    try {
      for (const { problem, signature } of await source.list())
        if (problem === undefined) valid.push(signature);
    } catch (error) {
      logger.warn(
        { error, kind: source.kind },
        "Could not list signed records, so they will have to be signed again",
      );
    }
  }
  return valid;
}

/** The digests of all features' signed records. */
export async function signedDigests(features: readonly Feature[]): Promise<string[]> {
  const sources = features.flatMap(({ signedRecords = [] }) => signedRecords);
  const records = await Promise.all(sources.map((source) => source.list()));
  return records.flat().map(({ digest }) => digest);
}
