import { effectiveRules, holdsRole, type IntentClaims, readClaims } from "@pi-controller/access";
import type { Removal } from "@pi-controller/access/contract";
import type { Author, FeatureContext, SignedRecord } from "@pi-controller/feature";
import {
  type Access,
  parseInput,
  parseJson,
  type Rule,
  roleChangeSchema,
  rulesAllow,
} from "@pi-controller/schema";

type View = FeatureContext["trust"]["view"];
type User = NonNullable<ReturnType<View["users"]["get"]>>;
type Needs = Pick<SignedRecord, "rights" | "role">;

/** Decides what a withdrawal of access takes from a signature. */
export class AccessLoss {
  readonly removal: Removal;
  /** The users who may lose rights. */
  readonly users: readonly User[];
  readonly #view: View;
  /** With the roles as they will be. */
  readonly #later: View;

  /** @throws MeshError INVALID_ARGUMENT for a role without valid rules */
  constructor(removal: Removal, view: View) {
    const { ends = [], id, kind } = removal;
    this.removal = removal;
    this.#view = view;
    this.#later = kind === "role" ? withRole(view, removal) : view;
    const losesRoles = kind === "user" || (kind === "user-change" && ends.includes("roles"));
    const narrows = kind === "role" && !holdsRole(effectiveRules([id], this.#later, null), id, view);
    this.users = [...view.users.values()].filter((user) =>
      narrows ? user.roles.includes(id) : losesRoles && user.id === id,
    );
  }

  /** True for a change of a role that takes nothing from anybody, which is not worth verifying all records for. */
  get isEmpty(): boolean {
    return this.removal.kind === "role" && this.users.length === 0;
  }

  /** The users whose objects may be affected. */
  get owners(): readonly User[] {
    const { apiTokens, clientCertificates, users } = this.#view;
    const { id, kind, stolen } = this.removal;
    if (kind === "role") return this.users;
    if (kind === "node") return stolen === true ? [...users.values()] : [];
    const owner = users.get((apiTokens.get(id) ?? clientCertificates.get(id))?.user ?? id);
    return owner === undefined ? [] : [owner];
  }

  /** Whether a session, API token or client certificate of one of `owners` is revoked, or ends with a stolen node or password. */
  revokes(credentialId: string | undefined): boolean {
    const { apiTokens, clientCertificates } = this.#view;
    const { ends = [], id, keeps, kind, stolen } = this.removal;
    if (credentialId === undefined || credentialId === keeps) return false;
    if (kind === "node") return credentialId.startsWith(`${id}/`) || apiTokens.get(credentialId)?.node === id;
    const isLogout = ends.includes("client-certificate");
    const isReset = ends.includes("api-token") && !isLogout;
    if (isReset) return stolen === true && !clientCertificates.has(credentialId);
    return (
      credentialId === id ||
      (isLogout && (apiTokens.has(credentialId) || clientCertificates.has(credentialId)))
    );
  }

  /** The authors that a record's signature loses. */
  authorsOf(record: Needs & Pick<SignedRecord, "isBoundToNode" | "signature">): Author[] {
    const claims = readClaims(record.signature);
    if (claims === undefined) return [];
    const { id, kind } = this.removal;
    const isByToken = this.#view.apiTokens.has(claims.cred);
    const lost: Author[] = [];
    if (this.takesRights(claims.sub, record)) lost.push("user");
    if (this.#endsCredential(claims)) lost.push("api-token");
    if (kind === "node" && claims.node === id && (!isByToken || record.isBoundToNode)) lost.push("node");
    return lost;
  }

  /** Whether a user loses a right that they have now, and that a record or object needs. */
  takesRights(userId: string, { rights, role }: Needs): boolean {
    const user = this.users.find(({ id }) => id === userId);
    if (user === undefined) return false;
    const { kind, roles = [] } = this.removal;
    if (kind === "user") return true;
    const before = effectiveRules(user.roles, this.#view, null);
    const after = effectiveRules(kind === "role" ? user.roles : roles, this.#later, null);
    if (role !== undefined && holdsRole(before, role, this.#view) && !holdsRole(after, role, this.#later))
      return true;
    const needed = "anyOf" in rights ? [rights.anyOf] : rights.map((right) => [right]);
    return needed.some((choices) => allowsAny(before, choices) && !allowsAny(after, choices));
  }

  /** Whether a record's role has rights that its signer withholds now, and that another signer could lend it. */
  exceedsSigner({ role, signature }: Pick<SignedRecord, "role" | "signature">): boolean {
    const claims = readClaims(signature);
    if (role === undefined || claims === undefined) return false;
    const { apiTokens, users } = this.#view;
    const scope = apiTokens.get(claims.cred)?.scope ?? null;
    return !holdsRole(
      effectiveRules(users.get(claims.sub)?.roles ?? [], this.#view, scope),
      role,
      this.#view,
    );
  }

  #endsCredential({ cred, provider = "", sub, via }: IntentClaims): boolean {
    const { ends = [], id, keeps, kind, stolen } = this.removal;
    const { apiTokens, oidcProviders } = this.#view;
    switch (kind) {
      case "api-token":
      case "client-certificate":
        return cred === id;
      case "oidc-provider":
        // A revocation applies to all entries with the same issuer.
        return via === "oidc" && oidcProviders.get(provider)?.issuer === oidcProviders.get(id)?.issuer;
      case "user-change":
        return sub === id && cred !== keeps && ends.some((each) => each === via);
      case "node":
        return stolen === true && apiTokens.get(cred)?.node === id;
      // These change rights, not credentials.
      case "role":
      case "user":
        return false;
    }
  }
}

function withRole(view: View, { id, rules: text = "" }: Removal): View {
  const { rules } = parseInput(roleChangeSchema.pick({ rules: true }), { rules: parseJson(text) }, "role");
  const role = view.roles.get(id);
  return role === undefined ? view : { ...view, roles: new Map(view.roles).set(id, { ...role, rules }) };
}

function allowsAny(rules: readonly Rule[], choices: readonly Access[]): boolean {
  return choices.some((access) => rulesAllow(rules, access));
}
