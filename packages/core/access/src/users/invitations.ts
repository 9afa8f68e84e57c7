import { createHmac, randomBytes } from "node:crypto";
import { SerialQueue } from "@pi-controller/runtime";
import {
  comparableName,
  DAY_MS,
  fieldError,
  MeshError,
  type UserView,
  userNamesOf,
} from "@pi-controller/schema";
import {
  credentialOf,
  keyOf,
  type StatementOf,
  type StatementSigner,
  seedSubject,
  type UserSecret,
  unsealedUser,
  userByTypedName,
} from "@pi-controller/trust";
import { toBase64Url, unseal } from "@pi-controller/trust/crypto";
import { timestamp } from "../authentication/principal.ts";
import type { Acting } from "../caller.ts";
import {
  INVITATION_DAYS,
  type Invitation,
  type InvitationAcceptance,
  type InvitationTerms,
  type NewInvitation,
} from "../contract/index.ts";
import { keepSignatures } from "../tokens/withdrawal.ts";
import type { Users, UsersComponents } from "./users.ts";

const TOKEN_BYTES = 20;

interface Components extends Omit<UsersComponents, "keyring"> {
  readonly users: Pick<Users, "change" | "create" | "get">;
}

interface InvitationRequest extends InvitationTerms {
  readonly displayName: string;
  readonly roles: string[];
}

type Issued = Omit<NewInvitation, "url">;

interface Pending {
  readonly user: StatementOf<"user">;
  readonly credential: StatementOf<"credential">;
  readonly expiresAt: string;
}

/**
 * Links with which users choose their own password. An invited user already exists, with their keys sealed under the link's
 * token. Accepting seals them under a password instead, which needs no admin and works on any node.
 */
export class Invitations {
  readonly #components: Components;
  readonly #serial = new SerialQueue();

  constructor(components: Components) {
    this.#components = components;
  }

  /** @throws MeshError ALREADY_EXISTS if somebody logs in with that name; otherwise as `Users.create` */
  async invite(
    { displayName, expiresInDays, password, roles }: InvitationRequest,
    acting: Acting,
  ): Promise<Issued> {
    const { trust, users } = this.#components;
    if (userByTypedName(trust.view, displayName) !== undefined) {
      const message = `The name ${displayName} is already taken: add a surname or an initial`;
      throw new MeshError("ALREADY_EXISTS", message, { fields: [{ field: "displayName", message }] });
    }
    // A user name that equals another user's display name would take over their login.
    const taken = [...trust.view.users.values()].flatMap((user) => [
      user.name,
      comparableName(user.displayName ?? user.name),
    ]);
    const names = userNamesOf(displayName, taken);
    if (names.name === "") throw fieldError("Invalid user: displayName", "displayName", "must not be empty");
    return this.#issue(expiresInDays, (newPassword) =>
      users.create({ ...names, roles, newPassword, password }, acting),
    );
  }

  /** @throws MeshError FAILED_PRECONDITION for an admin or a disabled user; otherwise as `Users.change` */
  async reinvite(id: string, { expiresInDays, password }: InvitationTerms, acting: Acting): Promise<Issued> {
    const { users } = this.#components;
    const { disabled, name } = users.get(id, acting);
    if (disabled) throw new MeshError("FAILED_PRECONDITION", `${name} is disabled: enable the user first`);
    return this.#issue(expiresInDays, (newPassword) => users.change(id, { newPassword, password }, acting));
  }

  /** Does not use the invitation up. @throws MeshError NOT_FOUND; FAILED_PRECONDITION if it has expired */
  find(token: string): Invitation {
    const { expiresAt, user } = this.#require(token);
    return viewOf(user, expiresAt);
  }

  /** @throws MeshError as `find` */
  async accept(acceptance: InvitationAcceptance, origin: Pick<Acting, "correlationId">): Promise<Invitation> {
    const { exchangeWithMajority, onUserChanged } = this.#components;
    const { credential, expiresAt, user } = this.#require(acceptance.token);
    // Another node may know that the link is used or revoked. A node that is cut off goes ahead, as it does for a login.
    await exchangeWithMajority([keyOf(credential)]);
    await this.#serial.run(() => this.#setPassword(acceptance));
    onUserChanged?.({ userName: user.name, change: "invitation accepted" }, origin);
    return viewOf(user, expiresAt);
  }

  async #setPassword({ newPassword, token }: InvitationAcceptance): Promise<void> {
    const { hasher, trust } = this.#components;
    const { credential, expiresAt, user } = this.#require(token);
    const seed = unseal(keysOf(token).wrapKey, credential.sealedSeed, seedSubject(user.id));
    // If both sides of a partition accept the link, the earlier use has the higher version, and ends the other's sessions.
    const leftMs = Math.min(Date.parse(expiresAt) - trust.now(), INVITATION_DAYS.longest * DAY_MS);
    const version = credential.version + 1 + Math.ceil(leftMs / 1_000);
    const signer: StatementSigner = {
      sign: (draft, keys) => trust.sign(draft.kind === "credential" ? { ...draft, version } : draft, keys),
    };
    const envelope = await credentialOf({ signer, hasher }, user, seed, newPassword);
    await keepSignatures(this.#components, { passwordOf: user.id }, unsealedUser(user, seed));
    // Hashing takes long enough for a revocation to arrive.
    this.#require(token);
    await trust.publish([envelope]);
  }

  async #issue(days: number | undefined, save: (secret: UserSecret) => Promise<UserView>): Promise<Issued> {
    // Messengers take the `_` and `-` of base64url for formatting or punctuation.
    const token = randomBytes(TOKEN_BYTES).toString("hex");
    const invitedUntil = timestamp(this.#components.trust.now() + (days ?? INVITATION_DAYS.usual) * DAY_MS);
    return { ...viewOf(await save({ ...keysOf(token), invitedUntil }), invitedUntil), token };
  }

  #require(token: string): Pending {
    const { trust } = this.#components;
    const { credentials, users } = trust.view;
    const verifier = toBase64Url(keysOf(token).verifier);
    const credential = [...credentials.values()].find((each) => each.verifier === verifier);
    const user = credential && users.get(credential.user);
    if (credential?.invitedUntil === undefined || user === undefined || user.disabled) {
      throw new MeshError(
        "NOT_FOUND",
        "This link has been used or revoked, or is incomplete. Log in if you have chosen a password, or ask for a new link",
      );
    }
    if (Date.parse(credential.invitedUntil) <= trust.now())
      throw new MeshError("FAILED_PRECONDITION", "This link has expired. Ask for a new one");
    return { user, credential, expiresAt: credential.invitedUntil };
  }
}

/** A token cannot be guessed, so it needs neither a slow hash nor a limit of attempts. */
function keysOf(token: string): { readonly verifier: Uint8Array; readonly wrapKey: Uint8Array } {
  const derive = (purpose: string) =>
    createHmac("sha256", token).update(`pi-controller invitation v1 ${purpose}`).digest();
  return { verifier: derive("verifier"), wrapKey: derive("key") };
}

function viewOf(
  { displayName, name }: Pick<UserView, "displayName" | "name">,
  expiresAt: string,
): Invitation {
  return { userName: name, displayName: displayName ?? name, expiresAt };
}
