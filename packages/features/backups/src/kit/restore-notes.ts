import type { RestoreRequest } from "@pi-controller/schema";
import { isOverlapping, keepersOf, type TrustView, userByName } from "@pi-controller/trust";

export interface RestoredTrust {
  /** The verified statements of the backup. */
  readonly view: TrustView;
  readonly isRootKept: boolean;
  readonly request: Pick<RestoreRequest, "newPassword" | "stolen" | "userName">;
  /** Unix time. */
  readonly nowMs: number;
}

const INSTALL = "install the new one from Security, Certificates";

/** What people have to do after a restore so that their devices and programs can connect. Usually there is nothing. */
export function restoreNotes(restored: RestoredTrust): string[] {
  const { request, view } = restored;
  const hasProvider = [...view.oidcProviders.values()].some(({ revoked }) => !revoked);
  return [
    rootNote(restored),
    credentialsNote(restored),
    request.stolen && "Reset every user's password, because the thief can try to guess them from the card.",
    hasProvider &&
      `For logins with OpenID, set the oidc options on this Pi again${request.stolen ? ", with a new client secret" : ""}.`,
  ].filter((note) => typeof note === "string");
}

/** A backup cannot know who was removed after it. @param madeAt the time of the backup */
export function accessNote(view: TrustView, madeAt: string): string {
  const admins = keepersOf(view).map(({ name }) => name);
  return `Users and tokens are as they were at ${madeAt.slice(0, 16).replace("T", " ")} UTC, with these admins: ${admins.join(", ")}. If you have removed any since, do that again.`;
}

/** A restore signs these anew, which would hide them from the review after a theft. */
export function lapsedNotes(lapsed: readonly string[]): string[] {
  if (lapsed.length === 0) return [];
  return [
    `Review these, which were still in effect although they were up for review, and now have your signature: ${lapsed.join("; ")}.`,
  ];
}

function rootNote({ isRootKept, nowMs, request, view }: RestoredTrust): string | undefined {
  if (request.stolen)
    return `Remove the old root certificate from every phone and computer, because the stolen card can use it. Then ${INSTALL}, and run pictl login again.`;
  if (!isRootKept)
    return `This backup cannot bring back the root certificate. On every phone and computer, ${INSTALL}, and run pictl login again.`;
  if (isOverlapping(view, nowMs))
    return `The root certificate was being replaced. On devices that have only the old root, ${INSTALL}.`;
  return undefined;
}

function credentialsNote({ nowMs, request, view }: RestoredTrust): string | undefined {
  const { newPassword, stolen, userName } = request;
  const valid = [...view.apiTokens.values(), ...view.clientCertificates.values()].filter(
    ({ expiresAt, revoked }) => !revoked && Date.parse(expiresAt) > nowMs,
  );
  if (stolen && valid.length > 0)
    return "All API tokens and client certificates have ended. Create new ones for your programs.";
  const admin = userByName(view, userName);
  if (newPassword === undefined || !valid.some(({ user }) => user === admin?.id)) return undefined;
  return stolen === false
    ? `The API tokens and client certificates of ${userName} still work. Revoke them if somebody else knew the old password.`
    : `The API tokens and client certificates of ${userName} have ended with the old password. Create new ones for your programs.`;
}
