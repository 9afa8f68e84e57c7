import {
  type Hasher,
  type NodeKey,
  newSeed,
  publicKeyOfSeed,
  signingKey,
  toBase64Url,
} from "../../crypto/index.ts";
import { type AuthorityKey, type UserKey, unsealedAuthority } from "../../keys.ts";
import { meshIdOf, signStatement } from "../signed-statement.ts";
import type { Envelope, SigningKey, StatementOf, StatementSigner } from "../statements.ts";
import { authorityStatement } from "./authority.ts";
import { newUser } from "./users.ts";

export interface NewFoundation {
  readonly meshName: string;
  readonly meshDisplayName?: string | undefined;
  readonly timeZone?: string | undefined;
  /** In PEM format. */
  readonly rootCertificate: string;
  /** Its private key: PKCS #8, DER. Copied. */
  readonly rootKey: Uint8Array;
  /** The first member. */
  readonly node: NodeKey;
  /** Unix time. */
  readonly nowMs: number;
}

export interface NewMesh extends NewFoundation {
  readonly userName: string;
  readonly userDisplayName?: string | undefined;
  readonly password: string;
}

export interface FoundedMesh {
  readonly meshId: string;
  /** The statements that the first member must store. */
  readonly envelopes: readonly Envelope[];
  /** Unsealed, to sign the first member's remaining statements. The caller must wipe it. */
  readonly authority: AuthorityKey;
}

/** A mesh whose authority can sign already, and that has no member yet. */
export interface Foundation {
  /** Signs the first version of a statement. */
  readonly signer: StatementSigner;
  readonly authority: SigningKey;
  /** @param users the statements of all users, signed by `authority` @param admin the keeper who founds the mesh */
  readonly complete: (
    admin: UserKey,
    keepers: readonly StatementOf<"user">[],
    users: readonly Envelope[],
  ) => Promise<FoundedMesh>;
}

/**
 * Founds a mesh with its authority, first admin and first member.
 *
 * @throws MeshError INVALID_ARGUMENT for an invalid name; RESOURCE_EXHAUSTED when the password queue is full
 */
export async function newMesh(
  { hasher }: { readonly hasher: Hasher },
  { userName, userDisplayName: displayName, password, ...mesh }: NewMesh,
): Promise<FoundedMesh> {
  const { authority, complete, signer } = newFoundation(mesh);
  const admin = {
    name: userName,
    displayName,
    roles: ["admin"],
    oidcSubject: null,
    password,
    createdMs: mesh.nowMs,
  };
  const { envelopes, key } = await newUser({ signer, hasher }, admin, authority);
  return complete(key, [key.user], envelopes);
}

/** Starts founding a mesh. @throws MeshError INVALID_ARGUMENT for an invalid name */
export function newFoundation(mesh: NewFoundation): Foundation {
  const { meshName, meshDisplayName: displayName, rootCertificate, rootKey, node, timeZone } = mesh;
  const issuedAt = new Date(mesh.nowMs).toISOString();
  const signer: StatementSigner = {
    sign: (draft, keys) => signStatement({ version: 1, issuedAt, ...draft }, keys),
  };
  const seed = newSeed();
  const authorityKey = signingKey({ kind: "authority" }, seed);
  const authorityPublicKey = toBase64Url(publicKeyOfSeed(seed));
  const names = displayName === undefined ? { meshName } : { meshName, displayName };
  const founded = { ...names, ...(timeZone && { timeZone }), authority: authorityPublicKey, rootCertificate };
  const genesis = signer.sign({ kind: "genesis", version: 1, format: 1, ...founded }, [authorityKey]);
  return {
    signer,
    authority: authorityKey,
    async complete(admin, keepers, users) {
      const authority = unsealedAuthority(admin, seed, rootKey.slice());
      const entry = {
        kind: "member",
        node: node.node,
        boxKey: toBase64Url(node.box.publicKey),
        admittedBy: { kind: "authority", user: admin.user.id },
      } as const;
      const member = signer.sign(entry, [authority]);
      return {
        meshId: meshIdOf(genesis),
        envelopes: [genesis, await authorityStatement(signer, keepers, authority), ...users, member],
        authority,
      };
    },
  };
}
