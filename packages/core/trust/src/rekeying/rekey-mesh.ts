import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  formatJoinToken,
  type Hasher,
  moveTokenLabel,
  newSeed,
  newSetupCode,
  newTokenId,
  publicKeyOfSeed,
  toBase64Url,
} from "../crypto/index.ts";
import type { UserKey } from "../keys.ts";
import { isKeeper } from "../statements/building/authority.ts";
import { type Foundation, type NewFoundation, newFoundation } from "../statements/building/mesh.ts";
import type { RefoundedMesh } from "../statements/building/refounding.ts";
import { resetUser } from "../statements/building/users.ts";
import type { Envelope, StatementOf, UserId } from "../statements/statements.ts";
import { type FormerMesh, sealMoveTicket } from "./move-ticket.ts";

/** How long a node that is off has to follow the others. */
const TICKET_MS = 30 * 86_400_000;

export interface Rekeying extends NewFoundation {
  readonly former: FormerMesh;
  /** The users and custom roles that carry over. */
  readonly users: readonly StatementOf<"user">[];
  readonly roles: readonly StatementOf<"role">[];
  /** One of `users`, with their new password. */
  readonly admin: { readonly id: UserId; readonly password: string };
  /** The members of the former mesh that are to follow this node. */
  readonly followers: readonly { readonly id: NodeId; readonly name: string }[];
}

export interface RekeyedMesh extends RefoundedMesh {
  /** The generated passwords of all users but the admin. */
  readonly passwords: readonly { readonly userName: string; readonly password: string }[];
}

/**
 * Founds a mesh with the users and roles of another one. Unlike `refoundMesh`, it carries over no key, password or token.
 * Each follower gets a join token of its own, inside a move ticket.
 *
 * @throws MeshError INVALID_ARGUMENT if `admin` is not an admin among `users`; RESOURCE_EXHAUSTED when the password queue is full
 */
export async function rekeyMesh(
  { hasher }: { readonly hasher: Hasher },
  rekeying: Rekeying,
): Promise<RekeyedMesh> {
  const { admin, followers, roles } = rekeying;
  const foundation = newFoundation(rekeying);
  const { authority, complete, signer } = foundation;
  const envelopes: Envelope[] = [];
  const keys: UserKey[] = [];
  const passwords: { userName: string; password: string }[] = [];
  for (const user of rekeying.users) {
    const password = user.id === admin.id ? admin.password : newSetupCode();
    const reset = await resetUser({ signer, hasher }, accountOf(user), password, authority);
    envelopes.push(...reset.envelopes);
    keys.push(reset.key);
    if (user.id !== admin.id) passwords.push({ userName: user.name, password });
  }
  for (const { version: _, issuedAt: __, ...role } of roles) envelopes.push(signer.sign(role, [authority]));
  const keepers = keys.map(({ user }) => user).filter(isKeeper);
  const adminKey = keys.find(({ user }) => user.id === admin.id && keepers.includes(user));
  if (adminKey === undefined) throw new MeshError("INVALID_ARGUMENT", "Only an admin can found the new mesh");
  const mesh = await complete(adminKey, keepers, envelopes);
  const tokens = await Promise.all(
    followers.map((follower) => joinTokenFor(follower, mesh.meshId, foundation, rekeying)),
  );
  return { ...mesh, envelopes: [...mesh.envelopes, ...tokens], admin: adminKey, passwords };
}

/** Names each field, so that none that a later version adds can carry a thief's secret over. `resetUser` replaces the keys. */
function accountOf(user: StatementOf<"user">): StatementOf<"user"> {
  const { boxKey, createdAt, disabled, displayName, id, issuedAt, name, oidcSubject, roles, signingKey } =
    user;
  return {
    ...{ kind: "user", version: 1, issuedAt, id, name, roles, createdAt, disabled, oidcSubject },
    ...{ signingKey, boxKey, deleted: false },
    ...(displayName === undefined ? {} : { displayName }),
  };
}

async function joinTokenFor(
  { id: node, name }: Rekeying["followers"][number],
  meshId: string,
  { authority, signer }: Foundation,
  { admin, former, nowMs }: Rekeying,
): Promise<Envelope> {
  const secret = { id: newTokenId(), seed: newSeed(), meshId };
  const token = {
    kind: "join-token",
    id: secret.id,
    publicKey: toBase64Url(publicKeyOfSeed(secret.seed)),
    label: moveTokenLabel(name),
    createdAt: new Date(nowMs).toISOString(),
    createdBy: admin.id,
    expiresAt: new Date(nowMs + TICKET_MS).toISOString(),
    uses: 1,
    revoked: false,
    ticket: await sealMoveTicket(former, node, { joinToken: formatJoinToken(secret), name }),
  } as const;
  return signer.sign(token, [authority]);
}
