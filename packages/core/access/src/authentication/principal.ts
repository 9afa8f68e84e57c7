import {
  type AccessModel,
  MeshError,
  type NodeId,
  type PrincipalView,
  type Rule,
  type SessionStatus,
} from "@pi-controller/schema";
import {
  fingerprintOf,
  isOverlapping,
  type StatementOf,
  type Trust,
  type TrustView,
  wasUserStolen,
} from "@pi-controller/trust";
import { effectiveRules } from "../authorize.ts";
import type { Principal } from "../caller.ts";

/** How a credential identifies and restricts its user. */
export interface CredentialFacts {
  readonly via: Principal["via"];
  readonly credentialId: string;
  /** Rules that narrow the user's rights. */
  readonly scope?: readonly Rule[] | null;
  /** The credential grants none of the user's other roles. */
  readonly onlyRoles?: readonly string[] | null;
  /** Wall clock, ms. */
  readonly idleExpiresAtMs?: number;
  readonly expiresAtMs: number;
}

/** Builds the principal of a user, with the rights that their credential allows. */
export function principalOf(user: StatementOf<"user">, view: TrustView, facts: CredentialFacts): Principal {
  const { via, credentialId, scope = null, onlyRoles = null, idleExpiresAtMs, expiresAtMs } = facts;
  const roles = onlyRoles === null ? user.roles : user.roles.filter((role) => onlyRoles.includes(role));
  return {
    userId: user.id,
    userName: user.name,
    roles,
    rules: effectiveRules(roles, view, scope),
    via,
    credentialId,
    idleExpiresAt: idleExpiresAtMs === undefined ? null : timestamp(idleExpiresAtMs),
    expiresAt: timestamp(expiresAtMs),
    // An OpenID login has no password with which to unseal the authority.
    canUnseal: via !== "oidc" && keepsAuthority(user, view),
  };
}

/** Whether a user's password unseals the authority: see `Keyring.unlockAuthority`. */
export function keepsAuthority(user: StatementOf<"user">, view: TrustView): boolean {
  return !user.disabled && user.roles.includes("admin") && view.authorityBoxes?.boxes[user.id] !== undefined;
}

/** The latest time that has a four-digit year. Later expiries are clamped to it. */
const LAST_MS = Date.UTC(9999, 11, 31);

export function timestamp(ms: number): string {
  return new Date(Math.min(ms, LAST_MS)).toISOString();
}

export type ApiToken = StatementOf<"api-token">;

/**
 * The state of an API token or client certificate. A view omits tokens that were presented to a node that was later revoked.
 */
export function credentialState(
  { user, createdAt, expiresAt, revoked }: ApiToken | StatementOf<"client-certificate">,
  view: TrustView,
  nowMs: number,
): "valid" | "expired" | "revoked" {
  const owner = view.users.get(user);
  if (revoked || owner === undefined || owner.disabled) return "revoked";
  // A certificate would otherwise come back with its user, because it outlasts a password reset.
  if (wasUserStolen(view, user, Date.parse(createdAt))) return "revoked";
  return nowMs < Date.parse(expiresAt) ? "valid" : "expired";
}

/** The principal of an API token or client certificate; undefined if it is missing or invalid. */
export function principalOfCredential(
  credential: ApiToken | StatementOf<"client-certificate"> | undefined,
  view: TrustView,
  nowMs: number,
): Principal | undefined {
  if (credential === undefined || credentialState(credential, view, nowMs) !== "valid") return undefined;
  const user = view.users.get(credential.user);
  const own =
    credential.kind === "api-token"
      ? { credentialId: credential.id, scope: credential.scope }
      : { credentialId: credential.fingerprint };
  const expiresAtMs = Date.parse(credential.expiresAt);
  const principal = user && principalOf(user, view, { ...own, via: credential.kind, expiresAtMs });
  return principal && { ...principal, credentialName: credential.name };
}

/**
 * The principal of a local Unix user in the peer's group. Only this node vouches for them, and a stolen node could vouch for
 * anybody. So they may see what every member sees, and change only what this node decides alone. They cannot be proven to
 * another node.
 *
 * @param name the Unix user's name, unrelated to a mesh user of the same name
 */
export function principalOfUnixUser(name: string, node: NodeId, accessModel: AccessModel): Principal {
  return {
    userId: null,
    userName: `unix:${name}`,
    roles: ["monitor"],
    rules: rulesAt(node, accessModel),
    via: "unix-group",
    credentialId: name,
    idleExpiresAt: null,
    expiresAt: null,
    canUnseal: false,
    rulesOnly: true,
  };
}

/** The error for a Unix user whose request needs another node, a signature or a password. */
export function needsLogin(): MeshError {
  return new MeshError("PERMISSION_DENIED", "You must log in to the mesh for this: run pictl login", {
    manual: "guides/cli#log-in",
  });
}

function rulesAt(node: NodeId, { builtInRoles }: AccessModel): readonly Rule[] {
  return [
    ...builtInRoles.monitor.rules,
    // Only this node's pins in effect: other nodes require evidence, which a Unix user cannot give.
    { verbs: ["*"], resources: ["gpio"] },
    { verbs: ["create", "delete"], resources: ["gpio-stops"], names: [node] },
    { verbs: ["update"], resources: ["nodes"], names: [node] },
    { verbs: ["get"], resources: ["logs"], names: [node] },
  ];
}

export interface SessionStatusFacts {
  readonly trust: Pick<Trust, "view" | "clockStatus" | "now">;
  readonly node: NodeId;
  readonly nodeName: string;
  /** The OpenID provider's display name, if there is one. */
  readonly oidcLabel: string | undefined;
  readonly rememberDays: number;
}

/** A member's public status, together with the caller's login if there is one. */
export function sessionStatus(
  principal: Principal | undefined,
  { node, nodeName, oidcLabel, rememberDays, trust }: SessionStatusFacts,
): SessionStatus {
  const { meshDisplayName, rootReplacement } = trust.view;
  return {
    state: "member",
    node,
    nodeName,
    fingerprint: fingerprintOf(node),
    meshName: trust.view.meshName,
    ...(meshDisplayName === undefined ? {} : { meshDisplayName }),
    principal: principal === undefined ? null : principalView(principal, trust.view),
    oidc: oidcLabel === undefined ? null : { label: oidcLabel },
    rememberDays,
    clock: trust.clockStatus(),
    ...(rootReplacement && {
      rootReplacement: {
        certificate: rootReplacement.certificate,
        endorsement: rootReplacement.endorsement,
        isFinished: !isOverlapping(trust.view, trust.now()),
      },
    }),
    lockedUntil: null,
  };
}

/** Describes a principal to that same user. */
export function principalView(
  { credentialId: _id, credentialName: _name, roles, rules, ...principal }: Principal,
  { users }: Pick<TrustView, "users">,
): PrincipalView {
  const displayName = principal.userId === null ? undefined : users.get(principal.userId)?.displayName;
  const named = displayName === undefined ? {} : { displayName };
  return {
    ...principal,
    ...named,
    roles: [...roles],
    rules: [...rules],
  };
}
