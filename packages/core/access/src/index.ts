export { AuditLog } from "./audit/audit-log.ts";
export type { AuditEntry } from "./audit/audit-record.ts";
export { CredentialAuthenticator } from "./authentication/authenticator.ts";
export { needsLogin, principalView, sessionStatus } from "./authentication/principal.ts";
export { authorize, effectiveRules, holdsRole } from "./authorize.ts";
export type * from "./caller.ts";
export { CertificateUseCases } from "./certificates/certificate-use-cases.ts";
export type { AuditedRequest } from "./gateway/audit-trail.ts";
export { ChangeGate, type GateFacts, gateFactsOf } from "./gateway/change-gate.ts";
export type { CredentialChange } from "./gateway/credential-changes.ts";
export type { Endpoint } from "./gateway/endpoint.ts";
export {
  auditTargetOf,
  Gateway,
  type GatewayCaller,
  type GatewayCallOptions,
  type GatewayLimits,
  type KnownCaller,
  type ObjectNames,
} from "./gateway/gateway.ts";
export { AccessHistory } from "./history/access-history.ts";
export { historyProcedures } from "./history/procedures.ts";
export { createOidcLogins } from "./oidc/oidc.ts";
export { type OidcOptions, parseOidcOptions } from "./oidc/provider.ts";
export { TrustedProviders } from "./oidc/trusted-providers.ts";
export {
  LocalRequester,
  type SecurityProceduresComponents,
  securityProcedures,
} from "./procedures.ts";
export { CLAIM_METHOD } from "./second-factor/state.ts";
export { sessionExpired } from "./sessions/session.ts";
export { defaultSessionOptions, SessionStore } from "./sessions/session-store.ts";
export { Sessions } from "./sessions/sessions.ts";
export { ApiTokens } from "./tokens/api-tokens.ts";
export { createEvidence } from "./tokens/evidence.ts";
export { type ExpiryWarning, ExpiryWarnings } from "./tokens/expiry-warnings.ts";
export { type IntentClaims, readClaims } from "./tokens/intent-claims.ts";
export { firstIntents, Intents } from "./tokens/intents.ts";
export { lastingRulesOf, listsInUse } from "./tokens/kept-signatures.ts";
export { TerminalLogins } from "./tokens/terminal-logins.ts";
export { keepSignatures, type ValidSignatures } from "./tokens/withdrawal.ts";
export type { SecurityUseCases } from "./use-cases.ts";
export { usersBackupPart } from "./users/backup-part.ts";
export { conflictNoteSchema, lostSecretsWatch, mayHaveConflicts } from "./users/user-rules.ts";
export { Users, type UsersComponents } from "./users/users.ts";
