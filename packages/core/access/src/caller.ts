import type { CallContext } from "@pi-controller/procedures";
import type { Access, PrincipalView, Rule } from "@pi-controller/schema";
import type { RequestOrigin, UserId } from "@pi-controller/trust";

/** An authenticated user, with the rights of the credential that they presented. */
export interface Principal {
  /** Null for a user who is known only to an OpenID provider, or only to this machine, and for a job or wall tablet. */
  readonly userId: UserId | null;
  readonly userName: string;
  readonly roles: readonly string[];
  readonly rules: readonly Rule[];
  readonly via: PrincipalView["via"];
  /** Identifies the session, token, certificate or job run, so that it can be looked up and revoked. */
  readonly credentialId: string;
  /** The name of the API token or client certificate, for the audit log. */
  readonly credentialName?: string;
  readonly idleExpiresAt: string | null;
  readonly expiresAt: string | null;
  readonly canUnseal: boolean;
  /** The credential grants only its rules, and not the procedures that are open to every logged-in user. */
  readonly rulesOnly?: true;
  /** A password session whose user lacks a required second factor. Its rules allow only emergency stops. */
  readonly mustSetUpSecondFactor?: true;
}

/** The credentials in a request, not yet verified. */
export interface PresentedCredentials {
  /** Value of the session cookie. */
  readonly session?: string;
  /** Sent with the cookie by the web UI; see `Session.pageKeyHash`. */
  readonly pageKey?: string;
  /** An API token or a JWT. */
  readonly bearer?: string;
  /** SHA-256 of the client certificate's DER, in lower-case hexadecimal. TLS has proven that the client holds its key. */
  readonly clientCertificate?: string;
  /** That certificate, which is needed to act for its user on other nodes. Never log or store it: see `login-key.ts`. */
  readonly clientCertificateDer?: Uint8Array;
  /** The Unix user at the other end of the local socket, as the kernel reports it. */
  readonly unixUser?: string;
}

/** Where a login comes from. With a `pageKey`, its session is bound to that key. */
export interface LoginOrigin extends RequestOrigin {
  readonly pageKey?: string | undefined;
}

/** The user on whose behalf a request runs, and where it came from. */
export interface Acting extends RequestOrigin, Pick<CallContext, "beginChange" | "ifMatch" | "isDryRun"> {
  readonly principal: Principal;
  /** For a request that withdraws access: whether a thief may have used that. */
  readonly stolen?: boolean;
}

/** Whether a request changes a credential. One that was revoked in good order can still be reported as stolen. */
export function isNewRevocation(
  credential: { readonly revoked: boolean; readonly stolen?: true | undefined },
  { stolen }: Acting,
): boolean {
  return !credential.revoked || (stolen === true && credential.stolen !== true);
}

/** The fields that revoke an API token, client certificate or OpenID provider. */
export function revocationBy({ stolen }: Acting): { readonly revoked: true; readonly stolen?: true } {
  return { revoked: true, ...(stolen === true && { stolen }) };
}

/** Decides whether a principal has a right. @returns undefined if so, otherwise the reason as a sentence */
export type Authorize = (principal: Principal, access: Access) => string | undefined;
