import { MeshError, type SessionView, type UnansweredNode } from "@pi-controller/schema";
import {
  type Keyring,
  openAuthority,
  privateKeyOfSeed,
  type SigningKey,
  type StatementOf,
  signWith,
} from "@pi-controller/trust";
import { findApiToken } from "../authentication/bearer.ts";
import { credentialState } from "../authentication/principal.ts";
import { type Acting, type PresentedCredentials, revocationBy } from "../caller.ts";
import type { LoginList, LoginView, LogoutRequest, LogoutResult } from "../contract/index.ts";
import { earlyExpiry } from "../tokens/early-expiry.ts";
import { readClaims } from "../tokens/intent-claims.ts";
import { keepSignatures, type ValidSignatures } from "../tokens/withdrawal.ts";
import { type MeshCaller, MeshSessions, type MeshSessionsComponents } from "./mesh-sessions.ts";
import { askOthers } from "./other-nodes.ts";

export interface MeshLoginsComponents extends MeshSessionsComponents {
  readonly keyring: Pick<Keyring, "unlockUser">;
  readonly validSignatures: ValidSignatures;
  readonly onUserChanged: (data: { readonly userName: string; readonly change: string }, by: Acting) => void;
}

type Credential = StatementOf<"api-token" | "client-certificate">;

/** Every way into the mesh that users have open: sessions, API tokens and client certificates. */
export class MeshLogins {
  readonly sessions: Pick<MeshSessions, "end" | "list">;
  readonly #components: MeshLoginsComponents;

  constructor(components: MeshLoginsComponents) {
    this.#components = components;
    this.sessions = new MeshSessions(components);
  }

  /** @param all includes other users' logins. The caller must have the right to list sessions */
  async list(caller: MeshCaller, all: boolean): Promise<LoginList> {
    const { nameOf, trust } = this.#components;
    const { items, unanswered = [] } = await this.sessions.list(caller, { all });
    const credentials = this.#credentials()
      .filter((credential) => credentialState(credential, trust.view, trust.now()) === "valid")
      .filter(
        ({ kind, user }) =>
          user === caller.principal.userId || (all && caller.may({ verb: "list", resource: `${kind}s` })),
      );
    const sessions = items.map((session) => ({
      ...viewOfSession(session, unanswered),
      nodeName: nameOf(session.node),
    }));
    return { items: [...sessions, ...(await this.#viewsOf(credentials, caller))], unanswered };
  }

  /**
   * Logs a user out everywhere. Users sign that for themselves; for anybody else it needs the authority.
   *
   * @throws MeshError NOT_FOUND; UNAUTHENTICATED for a wrong password; PERMISSION_DENIED; as `Trust.publish`
   */
  async logOut(userId: string | null, request: LogoutRequest, caller: MeshCaller): Promise<LogoutResult> {
    const { keyring, trust } = this.#components;
    const id = caller.principal.userId;
    if (id === null || userId === null)
      throw new MeshError("PERMISSION_DENIED", "Only users of this mesh can log out everywhere");
    const user = trust.view.users.get(userId);
    if (user === undefined) throw new MeshError("NOT_FOUND", "User not found");
    const key = await keyring.unlockUser({ id }, request.password);
    const authority = await openAuthority(key, trust.view);
    try {
      if (userId !== id && authority === undefined)
        throw new MeshError("PERMISSION_DENIED", "Only an admin can log another user out everywhere");
      return await this.#logOutWith(authority ?? key, { ...request, user }, caller);
    } finally {
      authority?.wipe();
    }
  }

  /**
   * Lets the API token of a request expire now, on all nodes.
   *
   * @throws MeshError FAILED_PRECONDITION for another kind of login; as `Trust.publish`
   */
  async logOutToken({ principal }: Acting, { bearer }: PresentedCredentials): Promise<void> {
    const { trust, validSignatures } = this.#components;
    if (principal.via !== "api-token" || bearer === undefined)
      throw new MeshError("FAILED_PRECONDITION", "This request was not made with an API token");
    const signed = (await validSignatures()).flatMap((signature) => readClaims(signature) ?? []);
    const { seed, token } = findApiToken(bearer, trust.view, trust.now());
    const { expiresAt, id, user } = token;
    const key: SigningKey = {
      signer: { kind: "user", user },
      sign: (bytes) => signWith(privateKeyOfSeed(seed), bytes),
    };
    const endedAt = earlyExpiry(token, signed, trust.now());
    await trust.publish([trust.sign({ kind: "token-logout", token: id, user, expiresAt, endedAt }, [key])]);
  }

  async #logOutWith(
    key: SigningKey,
    { keepCurrent, revokeTokens, user }: LogoutRequest & { readonly user: StatementOf<"user"> },
    caller: MeshCaller,
  ): Promise<LogoutResult> {
    const { deliver, onUserChanged, store, trust } = this.#components;
    // Both come first, because the logout may end the caller's own login, and a theft ends signatures.
    const { items } = await this.sessions.list(caller, { all: false });
    const signers = revokeTokens === true && caller.stolen === true ? await this.#signers() : [];
    const kept = keepCurrent === true ? caller.principal.credentialId : undefined;
    const credentials = this.#credentials().filter((credential) => credential.user === user.id);
    const mayRevoke = ({ kind }: Credential) => kind === "api-token" || key.signer.kind === "authority";
    const revoked = credentials.filter(
      (each) => revokeTokens === true && idOf(each) !== kept && mayRevoke(each),
    );
    const withdrawal = { credentials: revoked.map(idOf), stolen: caller.stolen };
    const lists = revoked.length === 0 ? [] : await keepSignatures(this.#components, withdrawal, key);
    const exceptSession = items.find(({ id }) => id === kept)?.id;
    // Counting minutes lets a node that has missed earlier logouts outrank them. If its clock is behind, it just counts up.
    const version = Math.max(
      (trust.view.logouts.get(user.id)?.version ?? 0) + 1,
      Math.floor(trust.now() / 60_000),
    );
    const logout = trust.sign({ kind: "logout", user: user.id, exceptSession, version }, [key]);
    const revocations = revoked.map((credential) => {
      const { version: _, issuedAt: __, ...content } = credential;
      return trust.sign({ ...content, ...revocationBy(caller) }, [key]);
    });
    await trust.publish([logout, ...revocations]);
    await store.sync();
    const change = `logged out everywhere by ${caller.principal.userName}${revoked.length > 0 ? ", tokens revoked" : ""}`;
    onUserChanged({ userName: user.name, change }, caller);
    const delivery = await askOthers(this.#components, (node) =>
      deliver(node, [logout, ...revocations, ...lists]),
    );
    return {
      revoked: revoked.map(({ name }) => name),
      remaining: credentials.filter((each) => !revoked.includes(each)).map(({ name }) => name),
      lapsedRecords: signers.filter((id) => revoked.some((each) => idOf(each) === id)).length,
      unanswered: delivery.unanswered,
    };
  }

  /** Leaves out expired ones, which let nobody in. */
  #credentials(): Credential[] {
    const { trust } = this.#components;
    return [...trust.view.apiTokens.values(), ...trust.view.clientCertificates.values()]
      .filter(({ expiresAt, revoked }) => !revoked && trust.now() < Date.parse(expiresAt))
      .toSorted((one, other) => Date.parse(other.createdAt) - Date.parse(one.createdAt));
  }

  /** For each validly signed record, the id of the credential that signed it. */
  async #signers(): Promise<string[]> {
    return (await this.#components.validSignatures()).flatMap(
      (signature) => readClaims(signature)?.cred ?? [],
    );
  }

  async #viewsOf(credentials: readonly Credential[], { principal }: Acting): Promise<LoginView[]> {
    const signers = credentials.length > 0 ? await this.#signers() : [];
    return credentials.map((credential) => {
      const { createdAt, expiresAt, kind, name, user: userId } = credential;
      const id = idOf(credential);
      const userName = this.#components.trust.view.users.get(userId)?.name ?? "";
      const dependentRecords = signers.filter((signer) => signer === id).length;
      const current = id === principal.credentialId;
      return { kind, id, name, userId, userName, current, createdAt, expiresAt, dependentRecords };
    });
  }
}

function idOf(credential: Credential): string {
  return credential.kind === "api-token" ? credential.id : credential.fingerprint;
}

function viewOfSession(
  { idleExpiresAt, lastUsedAt, userAgent, ...session }: SessionView,
  unanswered: readonly UnansweredNode[],
): LoginView {
  const use = unanswered.some(({ node }) => node === session.node) ? {} : { lastUsedAt };
  return {
    ...session,
    ...use,
    kind: "session",
    name: userAgent,
    expiresAt: idleExpiresAt,
    dependentRecords: 0,
  };
}
