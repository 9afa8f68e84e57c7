import type { Service } from "@pi-controller/runtime";
import type { SessionStatus } from "@pi-controller/schema";
import type { Enrolment } from "@pi-controller/trust";
import type { AuditLog } from "./audit/audit-log.ts";
import type { CredentialAuthenticator } from "./authentication/authenticator.ts";
import type { Authorize, Principal } from "./caller.ts";
import type { CertificateUseCases } from "./certificates/certificate-use-cases.ts";
import type { OidcLogins } from "./oidc/oidc.ts";
import type { Sessions } from "./sessions/sessions.ts";
import type { ApiTokens } from "./tokens/api-tokens.ts";
import type { Evidence } from "./tokens/evidence.ts";
import type { Intents } from "./tokens/intents.ts";
import type { TerminalLogins } from "./tokens/terminal-logins.ts";
import type { Users } from "./users/users.ts";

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
  readonly certificates: PublicPart<CertificateUseCases>;
  readonly audit: Pick<AuditLog, "record" | "query">;
  /** For anybody who asks; `principal` is who does. */
  status(principal: Principal | undefined): SessionStatus;
}
