import {
  type AccessModel,
  MeshError,
  type NodeId,
  type PrincipalView,
  type Rule,
  type SessionStatus,
  splitRules,
} from "@pi-controller/schema";
import { fingerprintOf, type StatementOf, type Trust, type TrustView } from "@pi-controller/trust";
import { effectiveRules } from "../authorize.ts";
import type { Principal } from "../caller.ts";

/** What a credential adds to, or takes from, the user that it belongs to. */
export interface CredentialFacts {
  readonly via: Principal["via"];
  readonly credentialId: string;
  /** Rules that narrow what the user may. */
  readonly scope?: readonly Rule[] | null;
  /** Roles beyond which the credential gives none. */
  readonly onlyRoles?: readonly string[] | null;
  /** Wall clock, ms. */
  readonly idleExpiresAtMs?: number;
  readonly expiresAtMs: number;
}

/** A user as a view has them, with the rights that their credential leaves them. */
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
    // The provider knows no password of ours, and so opens nothing here.
    canUnseal: via !== "oidc" && keepsAuthority(user, view),
  };
}

/** Whether a user's password unseals the authority: see `Keyring.unlockAuthority`. */
export function keepsAuthority(user: StatementOf<"user">, view: TrustView): boolean {
  return !user.disabled && user.roles.includes("admin") && view.authorityBoxes?.boxes[user.id] !== undefined;
}

/** The last moment that can be written down, for what ends later (ECMAScript: 8.64e15 ms, but four digits a year). */
const LAST_MS = Date.UTC(9999, 11, 31);

export function timestamp(ms: number): string {
  return new Date(Math.min(ms, LAST_MS)).toISOString();
}

export type ApiToken = StatementOf<"api-token">;

/** Whether an API token or a client certificate still is one. A view has no token that was shown on a node that was revoked later. */
export function credentialState(
  { user, expiresAt, revoked }: ApiToken | StatementOf<"client-certificate">,
  view: TrustView,
  nowMs: number,
): "valid" | "expired" | "revoked" {
  const owner = view.users.get(user);
  if (revoked || owner === undefined || owner.disabled) return "revoked";
  return nowMs < Date.parse(expiresAt) ? "valid" : "expired";
}

/** Who has an API token or a client certificate; undefined when there is none, or it is not valid. */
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
  return user && principalOf(user, view, { ...own, via: credential.kind, expiresAtMs });
}

/**
 * A Unix user of this machine who is in the group that may use the peer. Their word for that is this node's alone, and
 * a stolen one could give it for anybody: so they see what every member sees, and do what the node decides by itself. There is
 * nothing that could prove them to another node.
 *
 * @param name of the Unix user; the mesh may have a user of the same name, who is somebody else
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

/** What they are told where another node, a signature or a password is needed. */
export function needsLogin(): MeshError {
  return new MeshError("PERMISSION_DENIED", "This takes a login to the mesh: pictl login");
}

function rulesAt(node: NodeId, { builtInRoles }: AccessModel): readonly Rule[] {
  return [
    ...builtInRoles.monitor.rules,
    // Pins of other nodes take evidence, which there is none of.
    { verbs: ["*"], resources: ["gpio"] },
    { verbs: ["create", "delete"], resources: ["gpio-stops"], names: [node] },
    { verbs: ["update"], resources: ["nodes"], names: [node] },
    { verbs: ["get"], resources: ["logs"], names: [node] },
  ];
}

export interface SessionStatusFacts {
  readonly trust: Pick<Trust, "view" | "clockStatus">;
  readonly node: NodeId;
  readonly nodeName: string;
  /** What the OpenID provider is called, where there is one. */
  readonly oidcLabel: string | undefined;
}

/** What a member tells anybody about itself, and a logged-in user about their login. */
export function sessionStatus(
  principal: Principal | undefined,
  { node, nodeName, oidcLabel, trust }: SessionStatusFacts,
): SessionStatus {
  const { meshDisplayName } = trust.view;
  return {
    state: "member",
    node,
    nodeName,
    fingerprint: fingerprintOf(node),
    meshName: trust.view.meshName,
    ...(meshDisplayName === undefined ? {} : { meshDisplayName }),
    principal: principal === undefined ? null : principalView(principal, trust.view),
    oidc: oidcLabel === undefined ? null : { label: oidcLabel },
    clock: trust.clockStatus(),
    lockedUntil: null,
  };
}

/** What somebody is told of themselves. */
export function principalView(
  { credentialId: _hidden, roles, rules, via, ...principal }: Principal,
  { users }: Pick<TrustView, "users">,
): PrincipalView {
  const displayName = principal.userId === null ? undefined : users.get(principal.userId)?.displayName;
  const named = displayName === undefined ? {} : { displayName };
  return {
    ...principal,
    ...named,
    // Programs of the first release know no other credentials. The name begins with `unix:`.
    via: via === "unix-group" ? "session" : via,
    roles: [...roles],
    ...splitRules(rules),
  };
}
