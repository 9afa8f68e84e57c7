// What the statements say about a user's second factor. An idle peer loads only this file of the folder.
import type { StatementOf, TrustView } from "@pi-controller/trust";

export const CLAIM_METHOD = "second-factor.claim";

export type Factor = NonNullable<StatementOf<"second-factor">["factor"]>;

/** @returns undefined unless the user has one that is on */
export function factorOf(userId: string, view: Pick<TrustView, "secondFactors">): Factor | undefined {
  return view.secondFactors.get(userId)?.factor ?? undefined;
}

export function isRequiredOf({ roles }: StatementOf<"user">, { secondFactorRequiredOf }: TrustView): boolean {
  return (
    secondFactorRequiredOf === "everybody" || (secondFactorRequiredOf === "admins" && roles.includes("admin"))
  );
}

/** Whether the user's password logins are restricted until they set up a second factor. */
export function lacksRequiredFactor(user: StatementOf<"user">, view: TrustView): boolean {
  return isRequiredOf(user, view) && factorOf(user.id, view) === undefined;
}

/**
 * Whether a password login is still valid as far as the second factor goes. Turning one on ends earlier logins, and so does
 * a reset, because a lost phone may be logged in.
 *
 * @param login.secondFactorVersion undefined if the user had no such statement at the login
 */
export function secondFactorHolds(
  login: { readonly userId: string; readonly secondFactorVersion?: number | undefined },
  view: Pick<TrustView, "secondFactors">,
): boolean {
  const statement = view.secondFactors.get(login.userId);
  if (statement === undefined) return true;
  if (login.secondFactorVersion === undefined) return statement.factor === null;
  return login.secondFactorVersion >= statement.sessionsSince;
}

/** The hashes of the recovery codes that have not been used on any node. */
export function unusedRecoveryCodes(userId: string, view: TrustView): readonly string[] {
  const used = new Set(view.codeUses.get(userId)?.flatMap(({ recoveryCodes }) => recoveryCodes));
  return factorOf(userId, view)?.recoveryCodes.filter((hash) => !used.has(hash)) ?? [];
}
