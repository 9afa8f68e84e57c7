import type { Service } from "@pi-controller/runtime";
import type { SessionStatus } from "@pi-controller/schema";
import type { Enrolment } from "@pi-controller/trust";
import type { AuditLog } from "./audit/audit-log.ts";
import type { CredentialAuthenticator } from "./authentication/authenticator.ts";
import type { Authorize, Principal } from "./caller.ts";
import type { CertificateUseCases } from "./certificates/certificate-use-cases.ts";
import type { ChangeGate } from "./gateway/change-gate.ts";
import type { CredentialChange } from "./gateway/credential-changes.ts";
import type { MeshLogins } from "./logins/mesh-logins.ts";
import type { OidcLogins } from "./oidc/oidc.ts";
import type { TrustedProviders } from "./oidc/trusted-providers.ts";
import type { SecondFactors } from "./second-factor/second-factors.ts";
import type { Sessions } from "./sessions/sessions.ts";
import type { ApiTokens } from "./tokens/api-tokens.ts";
import type { Evidence } from "./tokens/evidence.ts";
import type { FailoverPasses } from "./tokens/failover.ts";
import type { Intents } from "./tokens/intents.ts";
import type { TerminalLogins } from "./tokens/terminal-logins.ts";
import type { Invitations } from "./users/invitations.ts";
import type { Users } from "./users/users.ts";

/** The public members of a class, so that a test double can stand in for it. */
type PublicPart<Class> = Pick<Class, keyof Class>;

/** Everything in this package that a member's API calls. */
export interface SecurityUseCases {
  readonly authenticator: PublicPart<CredentialAuthenticator>;
  readonly authorize: Authorize;
  readonly gate: Pick<ChangeGate, "check" | "noteCode">;
  readonly onCredentialsChanged: (change: CredentialChange, correlationId: string) => void;
  readonly sessions: Omit<Sessions, keyof Service | "publishKeepingSession">;
  /** Loaded on first use. */
  readonly secondFactors: () => Promise<Omit<SecondFactors, "answerClaim" | "useCode">>;
  /** Loaded on first use. */
  readonly failover: () => Promise<Pick<FailoverPasses, "issue">>;
  /** Loaded on first use. */
  readonly meshLogins: () => Promise<PublicPart<MeshLogins>>;
  /** Loaded on first use. */
  readonly invitations: () => Promise<PublicPart<Invitations>>;
  readonly evidence: Evidence;
  readonly intents: PublicPart<Intents>;
  readonly oidc: OidcLogins;
  readonly oidcProviders: PublicPart<TrustedProviders>;
  readonly users: PublicPart<Users>;
  readonly apiTokens: Omit<ApiTokens, "register">;
  readonly terminalLogins: PublicPart<TerminalLogins>;
  readonly enrolment: Omit<Enrolment, keyof Service | "leaveFromConsole">;
  readonly certificates: PublicPart<CertificateUseCases>;
  readonly audit: Pick<AuditLog, "record" | "query">;
  /** The node's public status, with the caller's login if there is one. */
  status(principal: Principal | undefined): SessionStatus;
}
