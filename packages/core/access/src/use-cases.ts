import type { Service } from "@pi-controller/runtime";
import type { Access, AuditRecord, PrincipalView, Rule, SessionStatus } from "@pi-controller/schema";
import type { Enrolment, RequestOrigin, UserId } from "@pi-controller/trust";
import type { AuditLog } from "./audit/audit-log.ts";
import type { CredentialAuthenticator } from "./authentication/authenticator.ts";
import type { CertificateUseCases } from "./certificates/certificate-use-cases.ts";
import type { OidcLogins } from "./oidc/oidc.ts";
import type { Sessions } from "./sessions/sessions.ts";
import type { ApiTokens } from "./tokens/api-tokens.ts";
import type { Evidence } from "./tokens/evidence.ts";
import type { Intents } from "./tokens/intents.ts";
import type { TerminalLogins } from "./tokens/terminal-logins.ts";
import type { Users } from "./users/users.ts";

/** Somebody who has proven who they are, with what they may do by the credential that they showed. */
export interface Principal {
  /** Null for somebody known only to an OpenID provider, or to this machine. */
  readonly userId: UserId | null;
  readonly userName: string;
  readonly roles: readonly string[];
  readonly rules: readonly Rule[];
  readonly via: PrincipalView["via"] | "unix-group";
  /** Of the session, token or certificate; to find and end it. */
  readonly credentialId: string;
  readonly idleExpiresAt: string | null;
  readonly expiresAt: string | null;
  readonly canUnseal: boolean;
  /** Good for what its rules allow, and not for what is everybody's who is logged in. */
  readonly rulesAlone?: true;
}

/** What a request shows of who makes it; each at most once. */
export interface PresentedCredentials {
  /** Value of the session cookie. */
  readonly session?: string;
  /** After `Bearer`: an API token or a JWT. */
  readonly bearer?: string;
  /** SHA-256 of the client's certificate, DER, lower-case hexadecimal; TLS has proven that the client has its key. */
  readonly clientCertificate?: string;
  /** Name of the Unix user who asks over the socket for that, as the kernel has it. */
  readonly unixUser?: string;
}

/** On whose behalf something is done, and where from. */
export interface Acting extends RequestOrigin {
  readonly principal: Principal;
}

/** The one decision. @returns undefined when allowed, else why not, for people */
export type Authorize = (principal: Principal, access: Access) => string | undefined;

export type AuditEntry = Pick<
  AuditRecord,
  "actor" | "userId" | "via" | "address" | "action" | "target" | "outcome" | "detail" | "correlationId"
>;

/** What a class offers, for whatever else offers the same. */
type PublicPart<Class> = Pick<Class, keyof Class>;

/** All of it, as the API of a member calls it. */
export interface SecurityUseCases {
  readonly authenticator: PublicPart<CredentialAuthenticator>;
  readonly authorize: Authorize;
  readonly sessions: Omit<Sessions, keyof Service>;
  readonly evidence: Evidence;
  readonly intents: PublicPart<Intents>;
  readonly oidc: OidcLogins;
  readonly users: PublicPart<Users>;
  readonly apiTokens: Omit<ApiTokens, "register">;
  readonly terminalLogins: PublicPart<TerminalLogins>;
  readonly enrolment: Omit<Enrolment, keyof Service | "leaveFromConsole">;
  readonly certificates: CertificateUseCases;
  readonly audit: Pick<AuditLog, "record" | "query">;
  /** For anybody who asks; `principal` is who does. */
  status(principal: Principal | undefined): SessionStatus;
}
