import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type { Hasher } from "../../crypto/index.ts";
import type { UserKey } from "../../keys.ts";
import { passwordKeyring } from "../keyring.ts";
import { claimedKey, keyOf, readEnvelope } from "../signed-statement.ts";
import { type Envelope, type Statement, type StatementOf } from "../statements.ts";
import type { Trust } from "../trust.ts";
import { type VerifiedMesh, verifyAll } from "../view.ts";
import { keepersOf } from "./authority.ts";
import { type FoundedMesh, type NewFoundation, newFoundation } from "./mesh.ts";
import { resetUser } from "./users.ts";

/** The statements needed to found the mesh again. Members are included because other statements refer to them. */
const SAVED: readonly Statement["kind"][] = [
  "genesis",
  "user",
  "credential",
  "second-factor",
  "code-use",
  "login-policy",
  "role",
  "api-token",
  "ended-grants",
  "renamed-grant",
  "token-logout",
  "join-token",
  "member",
  "revocation",
  "root",
  "certificate",
  "client-certificate",
  "oidc-provider",
];

/** The admin who restores a mesh, with their password, or a new one if they have forgotten it. */
export interface Restorer {
  readonly userName: string;
  readonly password: string;
  readonly isNewPassword: boolean;
}

export interface Refounding extends NewFoundation {
  readonly restorer: Restorer;
  /** From `verifySaved`. */
  readonly saved: VerifiedMesh;
  /** True ends all API tokens and client certificates, and false keeps them all. By default, a new password ends the restorer's. */
  readonly stolen?: boolean | undefined;
}

type Credential = StatementOf<"api-token" | "client-certificate">;

export interface RefoundedMesh extends FoundedMesh {
  readonly admin: UserKey;
}

/**
 * The statements that go into a backup. The authority is left out, even in sealed form, because a restored mesh gets
 * a new one.
 */
export function savedStatements(trust: Pick<Trust, "envelopes">): readonly Envelope[] {
  return trust
    .envelopes()
    .filter(({ statement }) => SAVED.includes((JSON.parse(statement) as Pick<Statement, "kind">).kind));
}

/**
 * Verifies the statements in a backup.
 *
 * @param maker the node that created the backup
 * @throws MeshError FAILED_PRECONDITION when they belong to another mesh, or the node was not a member
 */
export function verifySaved(envelopes: readonly unknown[], meshId: string, maker: NodeId): VerifiedMesh {
  const mesh = verifyAll(envelopes, meshId);
  if (mesh.view.members.has(maker)) return mesh;
  throw new MeshError("FAILED_PRECONDITION", "The node that made the backup was not a member of that mesh");
}

/**
 * Founds a mesh with the users, roles and credentials of another one. It has its own authority, id and secret, and one
 * member, so the two meshes never mix and the old authority is not needed. Users keep their keys and passwords, so
 * the statements that they signed stay valid.
 *
 * @throws MeshError INVALID_ARGUMENT naming `userName` or `password`; RESOURCE_EXHAUSTED when the password queue is
 *   full
 */
export async function refoundMesh(
  { hasher }: { readonly hasher: Hasher },
  { restorer, saved, stolen, ...mesh }: Refounding,
): Promise<RefoundedMesh> {
  const { view } = saved;
  const before = adminOf(saved, restorer.userName);
  const { authority, complete, signer } = newFoundation(mesh);
  const standing = new Map(saved.envelopes.map((envelope) => [claimedKey(envelope), envelope]));
  const envelopes: Envelope[] = [];
  const users = new Map<string, StatementOf<"user">>();
  let admin: UserKey | undefined;
  for (const user of view.users.values()) {
    if (user.id === before.id && restorer.isNewPassword) {
      const reset = await resetUser({ signer, hasher }, fresh(user), restorer.password, authority);
      envelopes.push(...reset.envelopes);
      admin = reset.key;
      users.set(user.id, reset.key.user);
      continue;
    }
    const envelope = signer.sign(fresh(user), [authority]);
    const credential = standing.get(`credential/${user.id}`);
    envelopes.push(envelope, ...(credential === undefined ? [] : [credential]));
    envelopes.push(...secondFactorOf(user, view).flatMap((key) => standing.get(key) ?? []));
    users.set(user.id, JSON.parse(envelope.statement) as StatementOf<"user">);
  }
  admin ??= await unlock({ hasher }, saved, restorer);
  for (const { version: _, issuedAt: __, ...role } of view.roles.values())
    envelopes.push(signer.sign(role, [authority]));
  if (view.secondFactorRequiredOf !== "nobody")
    envelopes.push(
      signer.sign({ kind: "login-policy", secondFactor: view.secondFactorRequiredOf }, [authority]),
    );
  for (const provider of view.oidcProviders.values())
    if (!provider.revoked) envelopes.push(signer.sign(provider, [authority]));
  const isKept = ({ revoked, user }: Credential): boolean =>
    !revoked && !(stolen ?? (restorer.isNewPassword && user === before.id));
  for (const certificate of [...view.clientCertificates.values()].filter(isKept))
    envelopes.push(signer.sign(certificate, [authority]));
  for (const token of [...view.apiTokens.values()].filter(isKept)) {
    const envelope = standing.get(`api-token/${token.id}`);
    if (envelope === undefined || view.tokenLogouts?.has(token.id)) continue;
    // A new password comes with new keys, and signatures by the former ones are void.
    const isVoid = restorer.isNewPassword && token.user === before.id;
    envelopes.push(isVoid ? signer.sign(readEnvelope(envelope).statement, [admin]) : envelope);
    for (const grant of view.renamedGrants?.get(token.id) ?? [])
      envelopes.push(signer.sign(grant, [authority]));
  }
  // Tokens keep their signed scopes, which may still name deleted objects.
  for (const statement of view.endedGrants.values()) envelopes.push(signer.sign(statement, [authority]));
  const founded = await complete(admin, keepersOf({ users, credentials: view.credentials }), envelopes);
  return { ...founded, admin };
}

/** The keys of a user's second factor, if it is on, and of the codes that they have used up. */
function secondFactorOf({ id }: StatementOf<"user">, view: VerifiedMesh["view"]): string[] {
  const statement = view.secondFactors.get(id);
  return statement?.factor ? [statement, ...(view.codeUses.get(id) ?? [])].map(keyOf) : [];
}

/** A user's first statement in a new mesh, where nobody has logged in yet. */
function fresh(user: StatementOf<"user">): StatementOf<"user"> {
  const { sessionsSince: _, ...rest } = user;
  return { ...rest, version: 1 };
}

function adminOf({ view }: VerifiedMesh, userName: string): StatementOf<"user"> {
  const admins = keepersOf(view);
  const found = admins.find(({ name }) => name === userName);
  if (found !== undefined) return found;
  const message = `must be an admin of the mesh: ${admins.map(({ name }) => name).join(", ")}`;
  throw fieldError("Cannot restore the mesh: userName", "userName", message);
}

async function unlock(
  components: { readonly hasher: Hasher },
  { view }: VerifiedMesh,
  { userName, password }: Restorer,
): Promise<UserKey> {
  try {
    return await passwordKeyring({ ...components, trust: { view } }).unlockUser({ userName }, password);
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "UNAUTHENTICATED") throw error;
    const message = "is wrong: enter the password from when the backup was made, or choose a new one";
    throw fieldError("Cannot restore the mesh: password", "password", message);
  }
}
