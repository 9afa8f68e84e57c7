import { SerialQueue } from "@pi-controller/runtime";
import {
  type Confirmation,
  MeshError,
  type RoleChange,
  type RoleView,
  type UserChange,
  type UserCreation,
  type UserView,
} from "@pi-controller/schema";
import {
  type AuthorityKey,
  authorityStatement,
  type Envelope,
  type Hasher,
  type Keyring,
  keepersOf,
  newUser,
  resetUser,
  type StatementOf,
  type Trust,
} from "@pi-controller/trust";
import { keepsAuthority } from "../authentication/principal.ts";
import type { Acting } from "../caller.ts";
import { listRoles, putRole, removeRole } from "./roles.ts";
import {
  changedUser,
  describeChange,
  keepersChange,
  requireAdmin,
  requireFreeName,
  requireFreeSubject,
  requireRoles,
  withOwnAuthority,
} from "./user-rules.ts";

export interface UsersComponents {
  readonly trust: Pick<Trust, "view" | "sign" | "publish" | "nextVersion" | "now">;
  readonly keyring: Pick<Keyring, "unlockAuthority">;
  readonly hasher: Hasher;
  /** Called with a description of each change. */
  readonly onUserChanged?: (
    changed: { readonly userName: string; readonly change: string },
    acting: Acting,
  ) => void;
}

const MAX_USERS = 500;

type User = StatementOf<"user">;

/**
 * The mesh's users and roles. The authority signs every change, and is unsealed with the acting admin's password, so a right to
 * change users is not enough by itself.
 *
 * A user is one statement. If both sides of a partition change it, the higher version wins as a whole, and then the greater
 * text; a removal beats any change. A keeper who is left without a share of the authority gets one when it is next unsealed
 * (`overdueStatements`).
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

  /** @throws MeshError ALREADY_EXISTS, INVALID_ARGUMENT (unknown role) */
  create(creation: UserCreation, acting: Acting): Promise<UserView> {
    const { trust, keyring, hasher } = this.#components;
    const { name, displayName, roles, newPassword, oidcSubject = null, password } = creation;
    return this.#serial.run(async () => {
      if (trust.view.users.size >= MAX_USERS) {
        throw new MeshError(
          "RESOURCE_EXHAUSTED",
          `There are already ${MAX_USERS} users: remove one that is no longer needed`,
        );
      }
      requireRoles(roles, trust.view);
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

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION when it would leave the mesh without an admin */
  change(id: string, change: UserChange, acting: Acting): Promise<UserView> {
    const { trust, keyring } = this.#components;
    return this.#serial.run(async () => {
      const before = this.#require(id);
      const changed = changedUser(before, change, trust.nextVersion(`user/${id}`));
      const what = describeChange(before, changed, change.newPassword !== undefined);
      requireRoles(changed.roles, trust.view, before.roles);
      requireFreeSubject(change.oidcSubject ?? null, trust.view, id);
      requireAdmin(trust.view, changed);
      const user = await withOwnAuthority(keyring, acting, change.password, async (authority) =>
        what === "" ? before : this.#restate(changed, change.newPassword, authority),
      );
      if (what !== "") this.#tell(user, what, acting);
      return this.#viewOf(user, acting);
    });
  }

  /** @throws MeshError as `change` */
  remove(id: string, { password }: Confirmation, acting: Acting): Promise<void> {
    const { trust, keyring } = this.#components;
    return this.#serial.run(async () => {
      const removed = { ...this.#require(id), deleted: true, oidcSubject: null };
      requireAdmin(trust.view, removed);
      await withOwnAuthority(keyring, acting, password, (authority) =>
        this.#restate(removed, undefined, authority),
      );
      this.#tell(removed, "removed", acting);
    });
  }

  roles(): readonly RoleView[] {
    return listRoles(this.#components.trust.view);
  }

  /** @throws MeshError FAILED_PRECONDITION for a built-in role */
  putRole(name: string, change: RoleChange, acting: Acting): Promise<RoleView> {
    return this.#serial.run(() => putRole(this.#components, name, change, acting));
  }

  /** @throws MeshError NOT_FOUND, FAILED_PRECONDITION while users have it, or for a built-in one */
  removeRole(name: string, confirmation: Confirmation, acting: Acting): Promise<void> {
    return this.#serial.run(() => removeRole(this.#components, name, confirmation, acting));
  }

  /** Publishes a user's next statement. A new password comes with new keys, which invalidates all their credentials. */
  async #restate(user: User, newPassword: string | undefined, authority: AuthorityKey): Promise<User> {
    const { trust, hasher } = this.#components;
    if (newPassword !== undefined) {
      const components = { signer: trust, hasher };
      const { envelopes, key } = await resetUser(components, user, newPassword, authority);
      return this.#publish(key.user, envelopes, authority);
    }
    const { version: _version, issuedAt: _issuedAt, ...draft } = user;
    const envelope = trust.sign(draft, [authority]);
    return this.#publish(JSON.parse(envelope.statement) as User, [envelope], authority);
  }

  /** Publishes a change of a user, and seals the authority again if its keepers change. */
  async #publish(user: User, envelopes: readonly Envelope[], authority: AuthorityKey): Promise<User> {
    const { trust } = this.#components;
    const resealed = keepersChange(trust.view, user)
      ? [await authorityStatement(trust, keepersOf(trust.view, [user]), authority)]
      : [];
    await trust.publish([...envelopes, ...resealed]);
    return user;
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
    const canUnseal = keepsAuthority(user, this.#components.trust.view);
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
    };
  }
}
