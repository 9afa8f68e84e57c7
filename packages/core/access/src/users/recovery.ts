import { fieldError } from "@pi-controller/schema";
import {
  type AuthorityKey,
  authorityStatement,
  type Envelope,
  keepersOf,
  resetUser,
  type StatementOf,
  type Trust,
  type TrustView,
  unpackAuthorityKeys,
  userByTypedName,
} from "@pi-controller/trust";
import { earlyExpiry } from "../tokens/early-expiry.ts";
import { readClaims } from "../tokens/intent-claims.ts";
import { keepSignatures } from "../tokens/withdrawal.ts";
import { changedUser, signerFrom } from "./user-rules.ts";
import type { UsersComponents } from "./users.ts";

interface Components extends Pick<UsersComponents, "hasher" | "validSignatures"> {
  readonly trust: UsersComponents["trust"] & Pick<Trust, "tidy">;
}

export interface AdminRecovery {
  /** The authority's keys, as `packAuthority` returns them. */
  readonly secrets: Uint8Array;
  /** May be left out if there is only one admin. */
  readonly userName: string | undefined;
  readonly newPassword: string;
}

/**
 * Gives an admin a new password and new keys, which also removes their second factor and ends their logins. The records that
 * they signed stay valid. The reset is published at once, so an interruption cannot lock them out.
 *
 * @returns the admin's name
 * @throws MeshError INVALID_ARGUMENT naming `userName`, with the names of the admins; DATA_LOSS for another mesh's keys
 */
export async function recoverAdmin(
  components: Components,
  { newPassword, secrets, userName }: AdminRecovery,
): Promise<string> {
  const { hasher, trust } = components;
  const keys = unpackAuthorityKeys(secrets, trust.view.authority);
  try {
    await keepSignatures(components, { users: [chooseAdmin(trust.view, userName).id] }, keys);
    const admin = chooseAdmin(trust.view, userName);
    const user = changedUser(admin, { newPassword }, trust);
    // The new key and the box that is sealed to it have to win or lose together.
    const signer = signerFrom(trust, user.version);
    const { envelopes, key } = await resetUser({ signer, hasher }, user, newPassword, keys);
    const authority: AuthorityKey = { ...keys, user: key };
    await trust.publish([
      ...envelopes,
      await authorityStatement(signer, keepersOf(trust.view, [key.user]), authority),
      ...(await expireCredentials(components, authority)),
    ]);
    return admin.name;
  } finally {
    keys.wipe();
  }
}

function chooseAdmin(view: TrustView, userName = ""): StatementOf<"user"> {
  const admins = keepersOf(view);
  const wanted = userByTypedName(view, userName)?.name ?? userName.trim();
  const admin = wanted === "" && admins.length === 1 ? admins[0] : admins.find(({ name }) => name === wanted);
  if (admin !== undefined) return admin;
  const names = admins.map(({ name }) => name).toSorted();
  throw fieldError(
    "Cannot reset the password: userName",
    "userName",
    `must be one of the admins: ${names.join(", ")}`,
  );
}

/** Lets the admin's API tokens and client certificates expire now. */
async function expireCredentials(
  { trust, validSignatures }: Components,
  authority: AuthorityKey,
): Promise<Envelope[]> {
  const claims = (await validSignatures()).flatMap((signature) => readClaims(signature) ?? []);
  // A token that is due to be forgotten cannot be published, and would block the whole reset.
  trust.tidy();
  const { apiTokens, clientCertificates } = trust.view;
  const expiryOf = (id: string, expiresAt: string) => earlyExpiry({ id, expiresAt }, claims, trust.now());
  return [...apiTokens.values(), ...clientCertificates.values()]
    .filter(({ revoked, user }) => user === authority.user.user.id && !revoked)
    .map(({ version: _version, issuedAt: _issuedAt, ...draft }) => {
      if (draft.kind === "client-certificate")
        return trust.sign({ ...draft, expiresAt: expiryOf(draft.fingerprint, draft.expiresAt) }, [authority]);
      // Without `datedBy`, no node can move the expiry again.
      const { datedBy: _, ...token } = draft;
      return trust.sign({ ...token, expiresAt: expiryOf(token.id, token.expiresAt) }, [authority.user]);
    });
}
