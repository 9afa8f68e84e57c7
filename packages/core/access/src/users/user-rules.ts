import { hash } from "node:crypto";
import { endDryRun } from "@pi-controller/procedures";
import { builtInRoleNames, isBuiltInRole, MeshError, type UserChange } from "@pi-controller/schema";
import {
  type AuthorityKey,
  editOf,
  hasSeen,
  isKeeper,
  type Keyring,
  keepersOf,
  keyOf,
  type StatementOf,
  type StatementSigner,
  type Trust,
  type TrustView,
  type UserSecret,
  userByName,
  withAuthority,
} from "@pi-controller/trust";
import * as z from "zod";
import type { Acting } from "../caller.ts";

type User = StatementOf<"user">;

/** A change whose new password may be an invitation. */
export type Change = Omit<UserChange, "newPassword"> & { readonly newPassword?: UserSecret | undefined };

/** The entity tag. It covers only what a reader of the user may see. */
export function revisionOfUser({ disabled, displayName, issuedAt, oidcSubject, roles }: User): string {
  return hash("sha256", JSON.stringify([disabled, displayName, issuedAt, oidcSubject, roles])).slice(0, 16);
}

/**
 * @param had the user's current roles, which are accepted even if one was removed
 * @throws MeshError INVALID_ARGUMENT naming each unknown role
 */
export function requireRoles(roles: readonly string[], view: TrustView, had: readonly string[] = []): void {
  const fields = roles.flatMap((role, index) =>
    isBuiltInRole(role) || view.roles.has(role) || had.includes(role)
      ? []
      : [{ field: `roles[${index}]`, message: `role ${role} does not exist` }],
  );
  if (fields.length === 0) return;
  const known = [...builtInRoleNames, ...view.roles.keys()].slice(0, 20).join(", ");
  const unknown = fields.map(({ message }) => message).join("; ");
  throw new MeshError("INVALID_ARGUMENT", `Invalid user: ${unknown} (available roles: ${known})`, {
    fields,
    reason: "UNKNOWN_NAME",
  });
}

/** @throws MeshError ALREADY_EXISTS when a user has the name */
export function requireFreeName(name: string, view: TrustView): void {
  const isTaken = [...view.users.values()].some((user) => user.name.toLowerCase() === name.toLowerCase());
  if (isTaken) throw new MeshError("ALREADY_EXISTS", `The name ${name} is already taken`);
}

/**
 * @param self the user who is being changed
 * @throws MeshError ALREADY_EXISTS if another user is linked to this OpenID subject
 */
export function requireFreeSubject(subject: string | null, view: TrustView, self?: string): void {
  if (subject === null) return;
  const other = [...view.users.values()].find(
    ({ id, oidcSubject }) => id !== self && oidcSubject === subject,
  );
  if (other === undefined) return;
  const message = `${other.name} is already linked to this account at the OpenID provider`;
  throw new MeshError("ALREADY_EXISTS", message);
}

/**
 * An admin without a password could end up as the only one, and their link would open the authority.
 *
 * @param secret the user's new one, if it changes
 * @throws MeshError FAILED_PRECONDITION
 */
export function requireNoInvitedAdmin(
  { id = "", roles }: { readonly id?: string; readonly roles: readonly string[] },
  secret: UserSecret | undefined,
  view: TrustView,
): void {
  const isInvited =
    secret === undefined ? view.credentials.get(id)?.invitedUntil !== undefined : typeof secret !== "string";
  if (!isInvited || !roles.includes("admin")) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    "An invitation cannot be for an admin: give that role only to a user who has a password",
  );
}

/** @throws MeshError FAILED_PRECONDITION if a change enables a user whose password a thief may still have */
export function requireResetAfterTheft(
  { createdAt, name, stolen, stolenAt = createdAt }: User,
  changed: User,
): void {
  if (stolen !== true || changed.disabled) return;
  if (Date.parse(changed.passwordStolenAt ?? "") >= Date.parse(stolenAt)) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `${name} was disabled after a theft: reset their password before you enable them`,
    { manual: "concepts/signatures#after-a-theft" },
  );
}

/** @throws MeshError FAILED_PRECONDITION when nobody would be left who can unseal the authority */
export function requireAdmin(view: TrustView, changed: User): void {
  if (keepersOf(view, [changed]).length > 0) return;
  throw new MeshError(
    "FAILED_PRECONDITION",
    `${changed.name} is the last admin: make another user an admin first`,
    { manual: "guides/users" },
  );
}

/**
 * Whether the authority must be sealed again, because its keepers or one of their keys changed. Its own keys stay the same, so
 * a former admin who kept a copy still has it.
 */
export function keepersChange(view: TrustView, changed: User): boolean {
  const describe = (keepers: readonly User[]) =>
    keepers
      .map(({ id, boxKey }) => `${id} ${boxKey}`)
      .toSorted((one, other) => (one < other ? -1 : 1))
      .join();
  const sealedTo = keepersOf(view).filter(({ id }) => view.authorityBoxes?.boxes[id] !== undefined);
  return describe(sealedTo) !== describe(keepersOf(view, [changed]));
}

/**
 * Added to the version of an edit that withdraws access. A concurrent edit silently replaces the versions up to its floor: all lower
 * ones if it has no lineage, or else those up to the last writer that its lineage has forgotten.
 */
export const WITHDRAWAL_LEAD = 1_000;

/** Applies a change to a user, except for their keys. The result has the version of the new statement. */
export function changedUser(
  user: User,
  change: Omit<Change, "password">,
  trust: Pick<Trust, "nextVersion" | "now">,
): User {
  const { disabled = user.disabled, newPassword, oidcSubject = user.oidcSubject } = change;
  const { displayName: before, unconfirmedDemotion, ...rest } = user;
  const displayName = change.displayName === undefined ? before : (change.displayName ?? undefined);
  const roles = [...new Set(change.roles ?? user.roles)];
  const after = {
    ...rest,
    ...(displayName === undefined ? {} : { displayName }),
    roles,
    disabled,
    oidcSubject,
  };
  // The old account at the provider may belong to somebody else, so its sessions must end.
  const isUnlinked = user.oidcSubject !== null && oidcSubject !== user.oidcSubject;
  const endsSessions = newPassword !== undefined || (disabled && !user.disabled) || isUnlinked;
  const isDemoted = isKeeper(user) && !isKeeper(after);
  const withdraws = endsSessions || user.roles.some((role) => !roles.includes(role));
  const next = trust.nextVersion(keyOf(user)) + (withdraws ? WITHDRAWAL_LEAD : 0);
  // With the time as its version, such a change outranks the removal of a role, and the later of two resets wins.
  const version = endsSessions || isDemoted ? Math.max(next, Math.floor(trust.now())) : next;
  const isMarked = isDemoted || (unconfirmedDemotion === true && !isKeeper(after));
  return {
    ...after,
    version,
    ...(endsSessions && { sessionsSince: version }),
    ...(isMarked && { unconfirmedDemotion: true }),
  };
}

/** A signer that gives users and the authority at least this version. */
export function signerFrom(trust: Pick<Trust, "nextVersion" | "sign">, minVersion: number): StatementSigner {
  return {
    sign(draft, keys) {
      if (draft.kind !== "authority" && draft.kind !== "user") return trust.sign(draft, keys);
      const next = trust.nextVersion(draft.kind === "user" ? `user/${draft.id}` : draft.kind);
      return trust.sign({ ...draft, version: Math.max(next, minVersion) }, keys);
    },
  };
}

/**
 * Whether a demotion has survived concurrent changes: the user is still no admin, and the caller still is one by their own
 * statement. A caller who demotes themselves needs any other such admin.
 */
export function demotionStands(view: TrustView, demoted: string, caller: string): boolean {
  const admins = keepersOf(view).map(({ id }) => id);
  if (admins.includes(demoted) || (view.lastKeepers?.size ?? 0) > 0) return false;
  return demoted === caller ? admins.length > 0 : admins.includes(caller);
}

/** Describes a change in words; empty if nothing changes. */
export function describeChange(before: User, after: User, newPassword: boolean): string {
  const parts = [
    before.displayName === after.displayName ? [] : `display name: ${after.displayName ?? "none"}`,
    before.roles.join() === after.roles.join() ? [] : `roles: ${after.roles.join(", ") || "none"}`,
    before.disabled === after.disabled ? [] : after.disabled ? "disabled" : "enabled",
    before.disabled && before.stolen !== true && after.stolen === true ? "reported as stolen" : [],
    before.oidcSubject === after.oidcSubject
      ? []
      : after.oidcSubject === null
        ? "unlinked from the OpenID provider"
        : "linked to the OpenID provider",
    newPassword ? "password reset" : [],
  ];
  return parts.flat().join("; ");
}

/**
 * Like `withAuthority`, but refuses at once a caller who could never unseal it.
 *
 * @throws MeshError PERMISSION_DENIED for a user who is not a keeper of the authority, or did not log in with a password
 */
export async function withOwnAuthority<Result>(
  keyring: Pick<Keyring, "unlockAuthority">,
  acting: Acting,
  password: string,
  act: (authority: AuthorityKey) => Promise<Result>,
): Promise<Result> {
  const { userId, via, canUnseal } = acting.principal;
  if (via === "oidc" || userId === null) {
    throw new MeshError(
      "PERMISSION_DENIED",
      "This needs your password: log in with it instead of the OpenID provider",
    );
  }
  if (!canUnseal) throw new MeshError("PERMISSION_DENIED", "Only an admin can do this");
  return withAuthority(keyring, acting, password, (authority) => {
    endDryRun(acting);
    return act(authority);
  });
}

/** The pairs of users who share a name: the oldest user with that name, and a newer one. */
export function namesakesOf(view: TrustView): [User, User][] {
  const byName = Map.groupBy(view.users.values(), ({ name }) => name);
  return [...byName].flatMap(([name, users]) => {
    const first = users.length > 1 ? userByName(view, name) : undefined;
    return users.flatMap((user): [User, User][] =>
      first === undefined || user === first ? [] : [[first, user]],
    );
  });
}

/** Records that a user's own edit has lost, or that an admin has discarded a conflict. Statements show neither. */
export const conflictNoteSchema = z.object({
  /** The conflict's key. */
  id: z.string(),
  lost: z.object({ user: z.string(), kind: z.enum(["credential", "second-factor"]) }).optional(),
  discardedAtMs: z.number().optional(),
});
type ConflictNote = z.infer<typeof conflictNoteSchema>;

/** Port: a collection of the mesh document. Any member can write to it, which only hides or invents a conflict. */
export interface ConflictNotes {
  get(id: string): ConflictNote | undefined;
  all(): readonly ConflictNote[];
  put(id: string, note: ConflictNote): Promise<void>;
  delete(id: string): Promise<void>;
}

/** A cheap check, so that a mesh without conflicts never loads `userConflicts`. */
export function mayHaveConflicts(view: TrustView, notes: ConflictNotes): boolean {
  const hasLostEdits = view.contested?.some(({ lost }) => lost.length > 0) === true;
  return hasLostEdits || notes.all().some(({ lost }) => lost !== undefined) || namesakesOf(view).length > 0;
}

/**
 * Finds the passwords and second factors that this node had, and that were replaced by somebody who had not seen them.
 *
 * @returns a function that writes a note for each new loss. It throws as `ConflictNotes.put`, and tries again at its next call
 */
export function lostSecretsWatch(
  trust: Pick<Trust, "statement" | "view">,
): (notes: ConflictNotes) => Promise<void> {
  const secrets = () => [...trust.view.credentials.values(), ...trust.view.secondFactors.values()];
  const held = (statement: StatementOf<"credential" | "second-factor">) =>
    [keyOf(statement), { statement, signingKey: trust.view.users.get(statement.user)?.signingKey }] as const;
  // Entries outlast their statements, because a reset voids the old credential before the new one may arrive.
  const last = new Map(secrets().map(held));
  const unwritten = new Map<string, ConflictNote>();
  return async (notes) => {
    const voided = [...last].flatMap(([key, { signingKey, statement }]) => {
      if (
        statement.kind !== "second-factor" ||
        trust.view.users.get(statement.user)?.signingKey === signingKey
      )
        return [];
      last.delete(key);
      return wasResetUnseen(statement, trust) ? noteOf(statement) : [];
    });
    const lost = secrets()
      .map(held)
      .flatMap(([key, now]) => {
        const before = last.get(key);
        last.set(key, now);
        if (before === undefined || hasSeen(now.statement, editOf(before.statement))) return [];
        // The statements themselves show a reset that has lost.
        if (before.signingKey !== now.signingKey && isLostKey(before.signingKey, trust.view)) return [];
        return noteOf(before.statement);
      });
    for (const note of [...voided, ...lost]) unwritten.set(note.id, note);
    for (const [id, note] of unwritten) {
      if (notes.get(id) === undefined) await notes.put(id, note);
      unwritten.delete(id);
    }
  };
}

function noteOf(statement: StatementOf<"credential" | "second-factor">): ConflictNote {
  const { kind, lineage, user, version } = statement;
  return { id: `${keyOf(statement)}/${version}/${lineage?.writer ?? ""}`, lost: { user, kind } };
}

/** A reset of the password is meant to remove the second factor, but only one that its author knew of. A reset without a lineage does not tell. */
function wasResetUnseen(
  { factor, sessionsSince, user }: StatementOf<"second-factor">,
  trust: Pick<Trust, "statement" | "view">,
): boolean {
  const { contested = [], users } = trust.view;
  const signed = [trust.statement(`user/${user}`)?.statement, ...contested.flatMap(({ sources }) => sources)];
  const reset = signed
    .filter((each) => each?.kind === "user")
    .find(({ signingKey }) => signingKey === users.get(user)?.signingKey);
  return factor !== null && (reset?.lineage?.resetFactor ?? Infinity) < sessionsSince;
}

function isLostKey(signingKey: string | undefined, { contested = [] }: TrustView): boolean {
  return contested.some(({ lost }) =>
    lost.some(({ value }) => "signingKey" in value && value.signingKey === signingKey),
  );
}
