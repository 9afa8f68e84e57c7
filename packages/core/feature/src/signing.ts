import type { CallContext, Requester } from "@pi-controller/procedures";
import type { Access } from "@pi-controller/schema";
import type { RequiredRights } from "./signatures.ts";

export type Signer = Pick<CallContext, "signIntent">;

/** A record's signature is verified as of its signing time. A longer validity would only exclude logins that end soon. */
const VALID_FOR_MS = 1_000;

/**
 * Signs a record's digest as the calling user.
 *
 * @throws MeshError PERMISSION_DENIED for a login that cannot sign, such as a JWT
 */
export function signRecord(signer: Signer, digest: string): Promise<string> {
  return signer.signIntent(digest, VALID_FOR_MS);
}

/** Fails before costly work, such as an upload, if the caller will not be able to sign. @throws MeshError as `signRecord` */
export async function requireSigner(signer: Signer): Promise<void> {
  await signRecord(signer, "0".repeat(64));
}

/** @returns why the user lacks the rights; undefined if they have them */
export function refusalOf(user: Pick<Requester, "refusal">, rights: RequiredRights): string | undefined {
  if (!("anyOf" in rights))
    return rights.map((right) => user.refusal(right)).find((each) => each !== undefined);
  const refusals = rights.anyOf.map((right) => user.refusal(right));
  return refusals.includes(undefined) ? undefined : (refusals[0] ?? "No right allows this");
}

/**
 * Nodes keep verifying a signed deletion, so a signer who has the right for that name alone must not lose it.
 *
 * @returns the id of that signer; undefined if they may delete every object of this resource
 */
export function deleterByName(
  { requester }: Pick<CallContext, "requester">,
  resource: Access["resource"],
): string | undefined {
  const mayDeleteAll = requester.refusal({ verb: "delete", resource }) === undefined;
  return mayDeleteAll ? undefined : (requester.userId ?? undefined);
}
