import { comparableName, MeshError } from "@pi-controller/schema";
import { fromBase64Url } from "../crypto/encoding.ts";
import {
  defaultPasswordCost,
  equalBytes,
  newSalt,
  type PasswordCost,
  type PasswordHasher,
  SALT_BYTES,
} from "../crypto/password.ts";
import { unseal } from "../crypto/symmetric.ts";
import {
  type AuthorityKey,
  type Keyring,
  type UserKey,
  type UserReference,
  unpackAuthority,
  unsealedUser,
} from "../keys.ts";
import { authorityContext } from "./building/authority.ts";
import { seedSubject } from "./building/users.ts";
import type { StatementOf } from "./statements.ts";
import type { Trust } from "./trust.ts";
import type { TrustView } from "./view.ts";

const ADMIN = "admin";

export interface KeyringComponents {
  readonly trust: Pick<Trust, "view">;
  readonly hasher: Pick<PasswordHasher, "derive">;
}

/** A keyring that unseals the keys in the mesh's statements with a password. It caches nothing. */
export function passwordKeyring({ hasher, trust }: KeyringComponents): Keyring {
  return {
    unlockUser,
    async unlockAuthority(id, password) {
      const key = await unlockUser({ id }, password);
      const authority = await openAuthority(key, trust.view);
      if (authority !== undefined) return authority;
      throw new MeshError("PERMISSION_DENIED", "This user is not an admin of the mesh");
    },
  };

  async function unlockUser(name: UserReference, password: string): Promise<UserKey> {
    const { view } = trust;
    const user = "id" in name ? view.users.get(name.id) : userByName(view, name.userName);
    const credential = user === undefined ? undefined : view.credentials.get(user.id);
    const salt = credential === undefined ? undefined : fromBase64Url(credential.salt, SALT_BYTES);
    // Hash even for an unknown user, so that timing reveals nothing.
    const keys = await hasher.derive(password, salt ?? newSalt(), credential?.argon2 ?? usualCost(view));
    const verifier = credential === undefined ? undefined : fromBase64Url(credential.verifier);
    const right = equalBytes(keys.verifier, verifier ?? new Uint8Array(keys.verifier.byteLength));
    if (!right || user === undefined || credential === undefined || user.disabled) throw wrong();
    return unsealedUser(user, unseal(keys.wrapKey, credential.sealedSeed, seedSubject(user.id)));
  }
}

/**
 * Unseals the authority with an already unsealed user key, so that a login hashes the password only once.
 *
 * @returns the key, which the caller must wipe; undefined if the user is not a keeper
 * @throws MeshError DATA_LOSS when their box is damaged
 */
export async function openAuthority(key: UserKey, view: TrustView): Promise<AuthorityKey | undefined> {
  const { id, roles } = key.user;
  const box = view.authorityBoxes?.boxes[id];
  if (box === undefined || !roles.includes(ADMIN)) return undefined;
  return unpackAuthority(await key.open(box, authorityContext(id)), view.authority, key);
}

/** Finds a user by name. If both sides of a partition created that name, the older user wins. */
export function userByName(view: TrustView, name: string): StatementOf<"user"> | undefined {
  let found: StatementOf<"user"> | undefined;
  for (const user of view.users.values()) {
    if (user.name !== name) continue;
    if (found === undefined || orderOf(user) < orderOf(found)) found = user;
  }
  return found;
}

/** Finds a user by their user name, or else by their display name. Of several with that display name, the oldest wins. */
export function userByTypedName(view: TrustView, typed: string): StatementOf<"user"> | undefined {
  const wanted = comparableName(typed);
  const [oldest] = [...view.users.values()]
    .filter(({ displayName }) => displayName !== undefined && comparableName(displayName) === wanted)
    .sort((one, other) => (orderOf(one) < orderOf(other) ? -1 : 1));
  return userByName(view, wanted) ?? oldest;
}

function orderOf(user: StatementOf<"user">): string {
  return `${new Date(user.createdAt).toISOString()} ${user.id}`;
}

/**
 * The most common password cost among the users; on a tie, the cheapest. Users choose their own cost, so one user
 * must not be able to make every login with an unknown name expensive.
 */
function usualCost(view: TrustView): PasswordCost {
  const counts = new Map<string, { readonly cost: PasswordCost; count: number }>();
  for (const { argon2 } of view.credentials.values()) {
    const key = `${argon2.memoryKib} ${argon2.passes} ${argon2.parallelism}`;
    const known = counts.get(key);
    if (known === undefined) counts.set(key, { cost: argon2, count: 1 });
    else known.count++;
  }
  const work = ({ memoryKib, passes }: PasswordCost) => memoryKib * passes;
  const [usual] = [...counts.values()].sort(
    (one, other) => other.count - one.count || work(one.cost) - work(other.cost),
  );
  return usual?.cost ?? defaultPasswordCost;
}

function wrong(): MeshError {
  return new MeshError("UNAUTHENTICATED", "Wrong user name or password", { reason: "WRONG_PASSWORD" });
}
