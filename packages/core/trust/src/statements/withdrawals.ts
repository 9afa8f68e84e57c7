import { hash } from "node:crypto";
import type { Statement } from "./statements.ts";

/**
 * A digest that changes whenever a statement takes away access that a restore of an earlier backup would give back. Unlike the
 * statements' dates, it also shows a withdrawal that arrives late, after a partition.
 */
export function withdrawalsDigest(statements: readonly Statement[]): string {
  const lines = statements.flatMap((statement) => {
    const withdrawal = withdrawalIn(statement);
    return withdrawal === undefined ? [] : JSON.stringify([statement.kind, withdrawal]);
  });
  return hash("sha256", lines.sort().join("\n"));
}

/** The replaced version is gone, so every edit of somebody's rights counts, even one that widens them. */
function withdrawalIn(statement: Statement): readonly unknown[] | undefined {
  const ifEdited = (...fields: unknown[]) => (statement.version > 1 ? fields : undefined);
  switch (statement.kind) {
    case "user": {
      const { deleted, disabled, id, oidcSubject, roles, signingKey } = statement;
      return ifEdited(id, deleted, disabled, roles, oidcSubject, signingKey);
    }
    case "credential":
      return ifEdited(statement.user, statement.salt);
    case "role":
      return ifEdited(statement.name, statement.deleted, statement.rules);
    case "api-token":
      return ifEdited(statement.id, statement.revoked, statement.expiresAt, statement.scope);
    case "client-certificate":
      return ifEdited(statement.fingerprint, statement.revoked, statement.expiresAt);
    case "join-token":
      return ifEdited(statement.id, statement.revoked);
    case "oidc-provider":
      return ifEdited(statement.id, statement.revoked, statement.roleClaim, statement.loginSeconds);
    case "second-factor":
      return [statement.user, statement.version];
    case "code-use":
      return statement.recoveryCodes.length > 0 ? statement.recoveryCodes : undefined;
    case "login-policy":
      return [statement.secondFactor];
    case "token-logout":
      return [statement.token];
    case "ended-grants":
    case "revocation":
      return [statement.node, statement.version];
    case "root":
      return [statement.version];
    // No session survives a restore.
    case "logout":
    case "ended-sessions":
    // These take nothing away, or belong to one mesh only.
    case "authority":
    case "certificate":
    case "certificate-request":
    case "credential-use":
    case "dating":
    case "genesis":
    case "kept-signatures":
    case "member":
    case "renamed-grant":
    case "root-report":
      return undefined;
  }
}
