import { MeshError } from "@pi-controller/schema";
import type { BoxContext } from "./crypto/box.ts";
import { publicKeyOfSeed, SEED_BYTES } from "./crypto/ed25519.ts";
import { signingKey, userKeysOf } from "./crypto/signing-keys.ts";
import type { Box, SigningKey, StatementOf, UserId } from "./statements/statements.ts";

/** A user's unsealed key. It lives for one request and is never stored. */
export interface UserKey extends SigningKey {
  readonly user: StatementOf<"user">;
  /**
   * The 32-byte secret that the user's keys derive from. It is only exposed so that it can be sealed under a new
   * password.
   */
  readonly seed: Uint8Array;
  /** Opens what was sealed to the user's box key. @throws MeshError DATA_LOSS when it was not */
  open(box: Box, context: BoxContext): Promise<Uint8Array>;
}

/** The details of the calling user that unlocking a key needs. */
export interface ActingUser {
  readonly principal: { readonly userId: UserId | null; readonly userName: string };
  readonly correlationId: string;
}

/** The authority's keys, whether an admin or the emergency kit unsealed them. */
export type AuthorityKeys = Omit<AuthorityKey, "user">;

/** The mesh's unsealed authority. It lives for one request and is never stored. Wipe it in `finally`. */
export interface AuthorityKey extends SigningKey {
  /** Who unsealed it. */
  readonly user: UserKey;
  /** The 32-byte secret that the key derives from. It is exposed so that it can be sealed to another admin. */
  readonly seed: Uint8Array;
  /** Private key of the X.509 root: P-256, PKCS #8, DER. */
  readonly rootKey: Uint8Array;
  /** Overwrites the keys in memory; nothing can be signed afterwards. */
  wipe(): void;
}

/** A user by id, or by the name that they log in with. */
export type UserReference = { readonly id: UserId } | { readonly userName: string };

/** Unlocks keys with a password. Passwords are checked one at a time, with a bounded queue. */
export interface Keyring {
  /**
   * @throws MeshError UNAUTHENTICATED if the user is unknown or disabled or the password is wrong (neither the error
   *   nor its timing reveals which); RESOURCE_EXHAUSTED if the queue is full
   */
  unlockUser(name: UserReference, password: string): Promise<UserKey>;
  /** @throws MeshError as `unlockUser`; PERMISSION_DENIED if the user is not a keeper of the authority */
  unlockAuthority(user: UserId, password: string): Promise<AuthorityKey>;
}

export function unsealedUser(user: StatementOf<"user">, seed: Uint8Array): UserKey {
  const { signing, box } = userKeysOf(user.id, seed);
  return {
    ...signing,
    user,
    unsealedBy: user.name,
    seed,
    open: (sealed, context) => box.open(sealed, context),
  };
}

/** Builds the authority from its unsealed secrets. Takes ownership of `seed` and `rootKey`, which `wipe` overwrites. */
export function unsealedAuthority(user: UserKey, seed: Uint8Array, rootKey: Uint8Array): AuthorityKey {
  return { ...authorityKeys(seed, rootKey), user, unsealedBy: user.unsealedBy };
}

function authorityKeys(seed: Uint8Array, rootKey: Uint8Array): AuthorityKeys {
  let wiped = false;
  return {
    signer: { kind: "authority" },
    seed,
    rootKey,
    sign(bytes) {
      if (wiped)
        throw new MeshError("FAILED_PRECONDITION", "The authority key has already been wiped from memory");
      return signingKey({ kind: "authority" }, seed).sign(bytes);
    },
    wipe() {
      wiped = true;
      seed.fill(0);
      rootKey.fill(0);
    },
  };
}

/** Packs the secrets that are sealed to each admin: the authority's seed, followed by the root CA's private key. */
export function packAuthority({ seed, rootKey }: Pick<AuthorityKey, "seed" | "rootKey">): Uint8Array {
  return Buffer.concat([seed, rootKey]);
}

/** @throws MeshError DATA_LOSS when it is not the authority of this mesh */
export function unpackAuthority(bytes: Uint8Array, publicKey: Uint8Array, user: UserKey): AuthorityKey {
  return { ...unpackAuthorityKeys(bytes, publicKey), user, unsealedBy: user.unsealedBy };
}

/** @throws MeshError as `unpackAuthority` */
export function unpackAuthorityKeys(bytes: Uint8Array, publicKey: Uint8Array): AuthorityKeys {
  const seed = bytes.slice(0, SEED_BYTES);
  const genuine = seed.byteLength === SEED_BYTES && Buffer.compare(publicKeyOfSeed(seed), publicKey) === 0;
  if (!genuine) throw new MeshError("DATA_LOSS", "The unsealed key is not this mesh's authority key");
  return authorityKeys(seed, bytes.slice(SEED_BYTES));
}

/**
 * Unseals the authority for one action of the calling user, and wipes it afterwards.
 *
 * @throws MeshError UNAUTHENTICATED, RESOURCE_EXHAUSTED or PERMISSION_DENIED like `Keyring`, and any error of `act`
 */
export async function withAuthority<Result>(
  keyring: Pick<Keyring, "unlockAuthority">,
  acting: ActingUser,
  password: string,
  act: (authority: AuthorityKey) => Promise<Result>,
): Promise<Result> {
  const authority = await keyring.unlockAuthority(userOf(acting), password);
  try {
    return await act(authority);
  } finally {
    authority.wipe();
  }
}

/** Unseals the acting user's key, which proves that they know their password. @throws MeshError UNAUTHENTICATED, RESOURCE_EXHAUSTED, PERMISSION_DENIED */
export async function unlockUser(
  keyring: Pick<Keyring, "unlockUser">,
  acting: ActingUser,
  password: string,
): Promise<UserKey> {
  return keyring.unlockUser({ id: userOf(acting) }, password);
}

/**
 * Signs with the acting user's own key, which proves to other nodes that the user has entered their password.
 *
 * @param bytes with domain separation; see `inDomain`
 * @throws MeshError as `unlockUser`
 */
export async function signAsUser(
  keyring: Pick<Keyring, "unlockUser">,
  acting: ActingUser,
  password: string,
  bytes: Uint8Array,
): Promise<Uint8Array> {
  return (await keyring.unlockUser({ id: userOf(acting) }, password)).sign(bytes);
}

function userOf({ principal: { userId } }: ActingUser): UserId {
  if (userId !== null) return userId;
  throw new MeshError("PERMISSION_DENIED", "Only users with a password in this mesh can do this");
}
