import { newUserId } from "../../crypto/codes.ts";
import { toBase64Url } from "../../crypto/encoding.ts";
import { type Hasher, newSalt, type PasswordKeys } from "../../crypto/password.ts";
import { userKeysOf } from "../../crypto/signing-keys.ts";
import { seal } from "../../crypto/symmetric.ts";
import { newSeed } from "../../crypto/tokens.ts";
import { type UserKey, unsealedUser } from "../../keys.ts";
import type { Envelope, SigningKey, StatementOf, StatementSigner, UserId } from "../statements.ts";

/** A password, or the keys of an invitation with which the user will choose one. */
export type UserSecret = string | (PasswordKeys & { readonly invitedUntil: string });

export interface NewUser {
  readonly name: string;
  readonly displayName?: string | undefined;
  readonly roles: readonly string[];
  readonly oidcSubject: string | null;
  readonly password: UserSecret;
  /** Unix time. */
  readonly createdMs: number;
}

export interface BuiltUser {
  /** The user, then their credential. */
  readonly envelopes: readonly [Envelope, Envelope];
  /** Includes the user statement as signed. */
  readonly key: UserKey;
}

/**
 * A new user with their credential.
 *
 * @throws MeshError as `credentialOf`
 */
export function newUser(
  components: CredentialComponents,
  { name, displayName, roles, oidcSubject, password, createdMs }: NewUser,
  authority: SigningKey,
): Promise<BuiltUser> {
  const fields = {
    kind: "user" as const,
    id: newUserId(),
    name,
    ...(displayName === undefined ? {} : { displayName }),
    roles: [...roles],
    createdAt: new Date(createdMs).toISOString(),
    disabled: false,
    deleted: false,
    oidcSubject,
  };
  return withNewKeys(components, fields, password, authority);
}

/**
 * Resets a forgotten password. The user gets new keys, which invalidates everything that the old ones signed and that
 * is not kept. For an admin, the caller must also reseal the authority with `authorityStatement`.
 *
 * @param user including any other changes, with the version and time of the statement being replaced
 */
export function resetUser(
  components: CredentialComponents,
  user: StatementOf<"user">,
  password: UserSecret,
  authority: SigningKey,
): Promise<BuiltUser> {
  const { version: _, issuedAt: __, ...fields } = user;
  return withNewKeys(components, fields, password, authority);
}

async function withNewKeys(
  components: CredentialComponents,
  fields: Omit<StatementOf<"user">, "version" | "issuedAt" | "signingKey" | "boxKey">,
  password: UserSecret,
  authority: SigningKey,
): Promise<BuiltUser> {
  const seed = newSeed();
  const keys = userKeysOf(fields.id, seed);
  const signingKey = toBase64Url(keys.publicKey);
  const boxKey = toBase64Url(keys.box.publicKey);
  const envelope = components.signer.sign({ ...fields, signingKey, boxKey }, [authority]);
  const user = JSON.parse(envelope.statement) as StatementOf<"user">;
  const credential = await credentialOf(components, user, seed, password);
  return { envelopes: [envelope, credential], key: unsealedUser(user, seed) };
}

export interface CredentialComponents {
  readonly signer: StatementSigner;
  readonly hasher: Hasher;
}

/** The subject that a user's sealed seed is bound to. */
export function seedSubject(user: UserId): string {
  return `credential ${user}`;
}

/**
 * Builds a user's credential: their seed, sealed under a password and signed with their own key.
 *
 * @param seed 32 bytes
 * @throws MeshError RESOURCE_EXHAUSTED when the password queue is full
 */
export async function credentialOf(
  { signer, hasher }: CredentialComponents,
  user: StatementOf<"user">,
  seed: Uint8Array,
  password: UserSecret,
): Promise<Envelope> {
  const salt = newSalt();
  const { cost } = hasher;
  const keys = typeof password === "string" ? await hasher.derive(password, salt, cost) : password;
  const credential = {
    kind: "credential",
    user: user.id,
    salt: toBase64Url(salt),
    argon2: { memoryKib: cost.memoryKib, passes: cost.passes, parallelism: cost.parallelism },
    verifier: toBase64Url(keys.verifier),
    sealedSeed: seal(keys.wrapKey, seed, seedSubject(user.id)),
    ...(typeof password === "string" ? {} : { invitedUntil: password.invitedUntil }),
  } as const;
  return signer.sign(credential, [unsealedUser(user, seed)]);
}
