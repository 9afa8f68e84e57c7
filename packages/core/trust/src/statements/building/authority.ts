import { MeshError } from "@pi-controller/schema";
import { type BoxContext, sealTo } from "../../crypto/box.ts";
import { fromBase64Url } from "../../crypto/encoding.ts";
import { type AuthorityKey, packAuthority } from "../../keys.ts";
import type { Box, Envelope, StatementOf, StatementSigner, UserId } from "../statements.ts";
import type { Trust } from "../trust.ts";
import type { TrustView } from "../view.ts";

const ADMIN = "admin";
const KEY_BYTES = 32;

/** The context of the box that holds the authority for one admin. */
export function authorityContext(user: UserId): BoxContext {
  return { purpose: "authority", subject: `authority ${user}` };
}

/** Whether a user is an admin who can log in. */
export function isKeeper({ deleted, disabled, roles }: StatementOf<"user">): boolean {
  return roles.includes(ADMIN) && !disabled && !deleted;
}

/**
 * The keepers of the authority: all admins who can log in. Concurrent edits can make an invited user an admin, whose link
 * must not open the authority.
 *
 * @param changed pending versions of users, which replace those in the view
 */
export function keepersOf(
  view: Pick<TrustView, "users" | "credentials">,
  changed: readonly StatementOf<"user">[] = [],
): StatementOf<"user">[] {
  const users = new Map(
    [...view.users].filter(([id]) => view.credentials.get(id)?.invitedUntil === undefined),
  );
  for (const user of changed) users.set(user.id, user);
  return [...users.values()].filter(isKeeper);
}

/**
 * Seals the authority to its keepers; anyone who is not among them loses it.
 *
 * @throws MeshError FAILED_PRECONDITION when there would be none: nobody could ever unseal it again
 */
export async function authorityStatement(
  signer: StatementSigner,
  keepers: readonly StatementOf<"user">[],
  authority: AuthorityKey,
): Promise<Envelope> {
  if (keepers.length === 0)
    throw new MeshError("FAILED_PRECONDITION", "At least one admin must hold the authority key");
  const secret = packAuthority(authority);
  try {
    const boxes: Record<UserId, Box> = {};
    for (const { id, boxKey } of keepers) {
      const publicKey = fromBase64Url(boxKey, KEY_BYTES) ?? new Uint8Array();
      boxes[id] = await sealTo(publicKey, secret, authorityContext(id));
    }
    const boxKeys = Object.fromEntries(keepers.map(({ boxKey, id }) => [id, boxKey]));
    return signer.sign({ kind: "authority", boxes, boxKeys }, [authority]);
  } finally {
    secret.fill(0);
  }
}

/** Whether any keeper lacks a box for the authority, for example after both sides of a partition added admins. */
function lacksKeepers(view: Pick<TrustView, "users" | "credentials" | "authorityBoxes">): boolean {
  return keepersOf(view).some(({ id }) => view.authorityBoxes?.boxes[id] === undefined);
}

/** Signs and publishes the statements that were waiting for the authority to be unsealed. See `overdueStatements`. */
export async function publishOverdue(trust: Trust, authority: AuthorityKey): Promise<void> {
  const overdue = await overdueStatements(trust, trust.view, authority);
  if (overdue.length > 0) await trust.publish(overdue);
}

/**
 * Builds the repairs that the authority signs whenever it is unsealed. Usually there are none. After a partition, a new admin
 * may lack the authority's key, or a user may need to be confirmed as the last admin.
 */
export async function overdueStatements(
  signer: StatementSigner,
  view: TrustView,
  authority: AuthorityKey,
): Promise<Envelope[]> {
  const envelopes = [...(view.lastKeepers ?? [])]
    .flatMap((id) => view.users.get(id) ?? [])
    .map((user) => {
      const { version: _, issuedAt: __, ...draft } = user;
      return signer.sign(draft, [authority]);
    });
  if (lacksKeepers(view)) envelopes.push(await authorityStatement(signer, keepersOf(view), authority));
  return envelopes;
}
