import { requireRevision } from "@pi-controller/procedures";
import { SerialQueue } from "@pi-controller/runtime";
import {
  type Confirmation,
  MeshError,
  type RoleChange,
  type RoleView,
  type UserCreation,
  type UserView,
} from "@pi-controller/schema";
import {
  type AuthorityKey,
  authorityStatement,
  type Envelope,
  type Hasher,
  isKeeper,
  type Keyring,
  keepersOf,
  keyOf,
  newUser,
  overdueStatements,
  resetUser,
  type StatementOf,
  type Trust,
  type UserSecret,
} from "@pi-controller/trust";
import { keepsAuthority, timestamp } from "../authentication/principal.ts";
import type { Acting } from "../caller.ts";
import { factorOf, unusedRecoveryCodes } from "../second-factor/state.ts";
import { keepSignatures, type ValidSignatures } from "../tokens/withdrawal.ts";
import { listRoles, putRole, removeRole } from "./roles.ts";
import {
  type Change,
  changedUser,
  demotionStands,
  describeChange,
  keepersChange,
  requireAdmin,
  requireFreeName,
  requireFreeSubject,
  requireNoInvitedAdmin,
  requireResetAfterTheft,
  requireRoles,
  revisionOfUser,
  signerFrom,
  withOwnAuthority,
} from "./user-rules.ts";

export interface UsersComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "publish" | "nextVersion" | "now" | "statement">;
  readonly keyring: Pick<Keyring, "unlockAuthority">;
  readonly hasher: Hasher;
  readonly validSignatures: ValidSignatures;
  /** Stores these statements on a majority of the members, and fetches theirs. @returns false without a majority */
  readonly exchangeWithMajority: (keys: readonly string[]) => Promise<boolean>;
  /** Called with a description of each change. */
  readonly onUserChanged?: (
    changed: { readonly userName: string; readonly change: string },
    acting: Pick<Acting, "correlationId">,
  ) => void;
}

export const MAX_USERS = 500;

type User = StatementOf<"user">;

/**
 * The mesh's users and roles. The authority signs every change, and is unsealed with the acting admin's password, so a right to
 * change users is not enough by itself.
 *
 * Concurrent changes merge by the rules in the README of trust. A keeper who is left without a share of the authority gets one
 * when it is next unsealed (`overdueStatements`).
 *
 * A removal cannot be undone, so an admin is removed only once a majority of the members has confirmed their demotion.
 */
export class Users {
  readonly #components: UsersComponents;
  readonly #serial = new SerialQueue();

  constructor(components: UsersComponents) {
    this.#components = components;
  }

  list(acting: Acting): readonly UserView[] {
    return [...this.#components.trust.view.users.values()]
      .toSorted((one, other) =>
        `${one.name} ${one.createdAt}` < `${other.name} ${other.createdAt}` ? -1 : 1,
      )
      .map((user) => this.#viewOf(user, acting));
  }

  /** @throws MeshError NOT_FOUND */
  get(id: string, acting: Acting): UserView {
    return this.#viewOf(this.#require(id), acting);
  }

  /** For entity tags. @throws MeshError NOT_FOUND */
  revisionOf(id: string): string {
    return revisionOfUser(this.#require(id));
  }

  /** @throws MeshError ALREADY_EXISTS, INVALID_ARGUMENT (unknown role) */
  create(
    creation: Omit<UserCreation, "newPassword"> & { readonly newPassword: UserSecret },
    acting: Acting,
  ): Promise<UserView> {
    const { trust, keyring, hasher } = this.#components;
    const { name, displayName, roles, newPassword, oidcSubject = null, password } = creation;
    return this.#inTurn(acting, async () => {
      if (trust.view.users.size >= MAX_USERS) {
        throw new MeshError(
          "RESOURCE_EXHAUSTED",
          `There are already ${MAX_USERS} users: remove one that is no longer needed`,
        );
      }
      requireRoles(roles, trust.view);
      requireNoInvitedAdmin({ roles }, newPassword, trust.view);
      requireFreeName(name, trust.view);
      requireFreeSubject(oidcSubject, trust.view);
      const user = await withOwnAuthority(keyring, acting, password, async (authority) => {
        const fields = { name, displayName, roles: [...new Set(roles)], oidcSubject, createdMs: trust.now() };
        const { envelopes, key } = await newUser(
          { signer: trust, hasher },
          { ...fields, password: newPassword },
          authority,
        );
        return this.#publish(key.user, envelopes, authority);
      });
      this.#tell(user, `created with roles: ${user.roles.join(", ") || "none"}`, acting);
      return this.#viewOf(user, acting);
    });
  }

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION for a stale revision, or when it would leave the mesh without an admin */
  change(id: string, change: Change, acting: Acting): Promise<UserView> {
    const { trust, keyring } = this.#components;
    return this.#inTurn(acting, async () => {
      const planned = this.#plan(id, change, acting);
      const hadFactor = factorOf(id, trust.view) !== undefined;
      const { user, what } = await withOwnAuthority(keyring, acting, change.password, async (authority) => {
        if (withdrawsAccess(planned))
          await keepSignatures(this.#components, { users: [id], stolen: acting.stolen }, authority);
        // Plan again, or this would undo a change that has arrived in the meantime.
        const { before, changed } = this.#plan(id, change, acting);
        const what = describeChange(before, changed, change.newPassword !== undefined);
        return {
          what,
          user: what === "" ? before : await this.#apply(before, changed, change.newPassword, authority),
        };
      });
      if (what !== "") this.#tell(user, what, acting);
      // The secret was sealed to the old keys.
      if (hadFactor && factorOf(id, trust.view) === undefined)
        this.#tell(user, "second factor reset", acting);
      return this.#viewOf(user, acting);
    });
  }

  /**
   * Also reports a user as stolen who was removed in good order.
   *
   * @throws MeshError as `change`; also FAILED_PRECONDITION if an admin could only be demoted and disabled, because no majority
   *   answered or another admin made a conflicting change
   */
  remove(id: string, { password }: Confirmation, acting: Acting): Promise<void> {
    const { trust, keyring } = this.#components;
    return this.#inTurn(acting, async () => {
      const former = trust.statement(`user/${id}`)?.statement;
      if (acting.stolen === true && former?.kind === "user" && former.deleted)
        return this.#reportStolen(former, password, acting);
      requireRevision(this.revisionOf(id), `The user ${this.#require(id).name}`, acting);
      requireAdmin(trust.view, removed(this.#require(id)));
      const user = await withOwnAuthority(keyring, acting, password, async (authority) => {
        await keepSignatures(this.#components, { users: [id], stolen: acting.stolen }, authority);
        // Read again, because the user may have become an admin in the meantime.
        const current = this.#require(id);
        return isKeeper(current) || current.unconfirmedDemotion
          ? this.#removeAdmin(id, authority, acting)
          : this.#restate(this.#withTheft(removed(current), current, acting), undefined, authority);
      });
      this.#tell(user, "removed", acting);
    });
  }

  roles(): readonly RoleView[] {
    return listRoles(this.#components.trust.view);
  }

  /** @throws MeshError FAILED_PRECONDITION for a built-in role */
  putRole(name: string, change: RoleChange, acting: Acting): Promise<RoleView> {
    return this.#inTurn(acting, () => putRole(this.#components, name, change, acting));
  }

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION while users have it, or for a built-in one */
  removeRole(name: string, confirmation: Confirmation, acting: Acting): Promise<void> {
    return this.#inTurn(acting, () => removeRole(this.#components, name, confirmation, acting));
  }

  #inTurn<T>({ beginChange }: Acting, change: () => Promise<T>): Promise<T> {
    return this.#serial.run(() => {
      beginChange?.();
      return change();
    });
  }

  /** Checks a change against the current state. @throws MeshError as `change` */
  #plan(id: string, change: Change, acting: Acting): { readonly before: User; readonly changed: User } {
    const { trust } = this.#components;
    const before = this.#require(id);
    requireRevision(this.revisionOf(id), `The user ${before.name}`, acting);
    const isOwnReset = change.newPassword !== undefined && id === acting.principal.userId;
    if (isOwnReset && factorOf(id, trust.view) !== undefined) {
      const message = "A reset would remove your second factor without a code: change your password instead";
      throw new MeshError("FAILED_PRECONDITION", message, {
        manual: "guides/users#change-or-reset-a-password",
      });
    }
    const isTheft = change.newPassword !== undefined && (acting.stolen === true || before.stolen === true);
    const changed = {
      ...this.#withTheft(changedUser(before, change, trust), before, acting),
      ...(isTheft && { passwordStolenAt: timestamp(trust.now()) }),
    };
    requireRoles(changed.roles, trust.view, before.roles);
    requireFreeSubject(change.oidcSubject ?? null, trust.view, id);
    requireAdmin(trust.view, changed);
    requireResetAfterTheft(before, changed);
    requireNoInvitedAdmin(changed, change.newPassword, trust.view);
    return { before, changed };
  }

  /** Publishes a change. A demotion counts at once, and is confirmed if possible, so that a later removal needs no majority. */
  async #apply(
    before: User,
    user: User,
    newPassword: UserSecret | undefined,
    authority: AuthorityKey,
  ): Promise<User> {
    // The new key and the box that is sealed to it have to win or lose together.
    if (isKeeper(user) && newPassword !== undefined)
      return this.#restate(user, newPassword, authority, user.version);
    if (isKeeper(user) || !isKeeper(before)) return this.#restate(user, newPassword, authority);
    const demoted = await this.#restate(user, newPassword, authority);
    const confirmed = await this.#confirmDemotion(demoted, authority, (current) => current);
    return typeof confirmed === "string" ? demoted : confirmed;
  }

  async #reportStolen(former: User, password: string, acting: Acting): Promise<void> {
    await withOwnAuthority(this.#components.keyring, acting, password, async (authority) => {
      if (former.stolen === true) return;
      await keepSignatures(this.#components, { users: [former.id], stolen: true }, authority);
      await this.#restate(this.#withTheft(former, former, acting), undefined, authority);
      this.#tell(former, "reported as stolen", acting);
    });
  }

  async #removeAdmin(id: string, authority: AuthorityKey, acting: Acting): Promise<User> {
    const { trust } = this.#components;
    // The caller may be an admin only as a last keeper, which does not count below.
    const overdue = await overdueStatements(trust, trust.view, authority);
    if (overdue.length > 0) await trust.publish(overdue);
    const before = this.#require(id);
    const change = { roles: before.roles.filter((role) => role !== "admin"), disabled: true };
    const disabled = this.#withTheft(changedUser(before, change, trust), before, acting);
    const demoted = await this.#restate(disabled, undefined, authority);
    const confirmed = await this.#confirmDemotion(demoted, authority, removed);
    if (typeof confirmed !== "string") return confirmed;
    const what = describeChange(before, demoted, false);
    if (what !== "") this.#tell(demoted, what, acting);
    throw new MeshError(
      "FAILED_PRECONDITION",
      confirmed === "no majority"
        ? `${before.name} is disabled and no longer an admin, but is not removed yet. Removing an admin needs more than half ` +
            "of the nodes: try again when more of them are reachable, or revoke those that are gone for good"
        : `${before.name} is not removed, because another admin changed the admins at the same time. Check who is an admin now`,
      { manual: "guides/users#removing-an-admin" },
    );
  }

  /**
   * Makes sure that no concurrent change can confirm the opposite, and then publishes the user without the mark. The
   * authority is sealed again, so that a statement from the minority cannot hand it back to the former admin alone.
   *
   * @param finish makes any further change to the user
   */
  async #confirmDemotion(
    demoted: User,
    authority: AuthorityKey,
    finish: (user: User) => User,
  ): Promise<User | "conflict" | "no majority"> {
    const { exchangeWithMajority, trust } = this.#components;
    const admins = [...trust.view.users.values()].filter(
      (user) => isKeeper(user) || user.unconfirmedDemotion,
    );
    const lists = (trust.view.keptSignatures ?? []).filter(({ author }) => author === demoted.id);
    const keys = new Set(["authority", ...[demoted, ...admins, ...lists].map(keyOf)]);
    if (!(await exchangeWithMajority([...keys]))) return "no majority";
    if (!demotionStands(trust.view, demoted.id, authority.user.user.id)) return "conflict";
    const current = trust.view.users.get(demoted.id);
    // Another admin has removed the user meanwhile.
    if (current === undefined) return demoted;
    const { unconfirmedDemotion: _, ...user } = current;
    return this.#restate(finish(user), undefined, authority, Math.floor(trust.now()));
  }

  /**
   * Publishes a user's next statement. A new password comes with new keys, which invalidates all their credentials.
   *
   * @param authorityVersion seals the authority again, with at least this version
   */
  async #restate(
    user: User,
    newPassword: UserSecret | undefined,
    authority: AuthorityKey,
    authorityVersion?: number,
  ): Promise<User> {
    const { hasher, trust } = this.#components;
    const signer = signerFrom(trust, user.version);
    if (newPassword !== undefined) {
      const { envelopes, key } = await resetUser({ signer, hasher }, user, newPassword, authority);
      return this.#publish(key.user, envelopes, authority, authorityVersion);
    }
    const { version: _version, issuedAt: _issuedAt, ...draft } = user;
    const envelope = signer.sign(draft, [authority]);
    return this.#publish(JSON.parse(envelope.statement) as User, [envelope], authority, authorityVersion);
  }

  /** Publishes a change of a user, and seals the authority again if its keepers or its version have to change. */
  async #publish(
    user: User,
    envelopes: readonly Envelope[],
    authority: AuthorityKey,
    authorityVersion?: number,
  ): Promise<User> {
    const { trust } = this.#components;
    const resealed =
      authorityVersion !== undefined || keepersChange(trust.view, user)
        ? [
            await authorityStatement(
              signerFrom(trust, authorityVersion ?? 0),
              keepersOf(trust.view, [user]),
              authority,
            ),
          ]
        : [];
    await trust.publish([...envelopes, ...resealed]);
    return user;
  }

  /** Records whether the access that ends was stolen, for the nodes that are off. A later step can add a theft, but not deny one. */
  #withTheft(changed: User, before: User, acting: Acting): User {
    const { stolen: _, ...user } = changed;
    const stolen = before.disabled && acting.stolen !== true ? before.stolen : acting.stolen;
    if (!(user.disabled || user.deleted) || stolen === undefined) return user;
    const isNew = stolen && before.stolen !== true;
    return { ...user, stolen, ...(isNew && { stolenAt: timestamp(this.#components.trust.now()) }) };
  }

  #require(id: string): User {
    const user = this.#components.trust.view.users.get(id);
    if (user === undefined) throw new MeshError("NOT_FOUND", "User not found");
    return user;
  }

  #tell({ name: userName }: User, change: string, acting: Acting): void {
    this.#components.onUserChanged?.({ userName, change }, acting);
  }

  #viewOf(user: User, acting: Acting): UserView {
    const { id, name, displayName, roles, disabled, oidcSubject, createdAt, issuedAt: updatedAt } = user;
    const { view } = this.#components.trust;
    const canUnseal = keepsAuthority(user, view);
    const factor = factorOf(id, view);
    const expiresAt = view.credentials.get(id)?.invitedUntil;
    return {
      id,
      name,
      ...(displayName === undefined ? {} : { displayName }),
      roles,
      disabled,
      oidcSubject,
      createdAt,
      updatedAt,
      canUnseal,
      self: acting.principal.userId === id,
      ...(expiresAt !== undefined && {
        invitation: { expiresAt, isExpired: Date.parse(expiresAt) <= this.#components.trust.now() },
      }),
      ...(factor && {
        secondFactor: {
          enabledAt: factor.enabledAt,
          recoveryCodesLeft: unusedRecoveryCodes(id, view).length,
        },
      }),
    };
  }
}

function withdrawsAccess({ before, changed }: { readonly before: User; readonly changed: User }): boolean {
  return (
    changed.sessionsSince !== before.sessionsSince ||
    changed.stolen === true ||
    before.roles.some((role) => !changed.roles.includes(role))
  );
}

function removed(user: User): User {
  return { ...user, deleted: true, oidcSubject: null };
}
