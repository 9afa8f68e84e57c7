import { type Clock, type Logger, type Service, Subscriptions } from "@pi-controller/runtime";
import {
  comparableName,
  type Jwt,
  type LoginRequest,
  MeshError,
  type PasswordChange,
  type SessionView,
} from "@pi-controller/schema";
import {
  type AuthorityKey,
  credentialOf,
  type Envelope,
  type Hasher,
  type Keyring,
  type LoginLimit,
  type NodeKey,
  openAuthority,
  type RequestOrigin,
  type Trust,
  type UserKey,
  userByName,
  userByTypedName,
} from "@pi-controller/trust";
import { timestamp } from "../authentication/principal.ts";
import type { Acting, LoginOrigin, PresentedCredentials, Principal } from "../caller.ts";
import type { ChangeGate } from "../gateway/change-gate.ts";
import { type Factor, factorOf } from "../second-factor/state.ts";
import { makeJwt, stopPass } from "../tokens/access-jwt.ts";
import { signDelegation } from "../tokens/jws.ts";
import { makeUserJwt } from "../tokens/user-jwt.ts";
import { keepSignatures, type ValidSignatures } from "../tokens/withdrawal.ts";
import { jwtSource } from "./jwt-source.ts";
import {
  endsAt,
  limitsOf,
  type Now,
  nowOf,
  principalOfSession,
  type Session,
  sessionHolds,
  wallTime,
} from "./session.ts";
import { hashOf, type NewSession, type SessionStore } from "./session-store.ts";

export interface SessionsComponents {
  readonly clock: Pick<Clock, "monotonic">;
  readonly logger: Logger;
  readonly trust: Pick<Trust, "view" | "observe" | "sign" | "publish" | "nextVersion" | "now">;
  readonly keyring: Keyring;
  readonly hasher: Hasher;
  readonly store: SessionStore;
  readonly limit: LoginLimit;
  readonly gate: Pick<ChangeGate, "noteCode">;
  readonly nodeKey: Pick<NodeKey, "node" | "sign" | "signer">;
  readonly validSignatures: ValidSignatures;
  /** Checks a code of a user's second factor, and uses it up. @throws MeshError if it is refused */
  readonly useCode: (key: UserKey, factor: Factor, code: string, origin: RequestOrigin) => Promise<void>;
  /** Called when wrong passwords trigger a lockout. */
  readonly onLoginLocked?: (locked: { readonly address: string; readonly userName: string }) => void;
  /** Runs pending work with the authority whenever one of its keepers logs in or changes their password. The key is wiped when it resolves. */
  readonly onAuthorityUnlocked?: (authority: AuthorityKey) => Promise<void>;
}

type Viewer = { readonly principal: Pick<Principal, "userId"> & Partial<Pick<Principal, "credentialId">> };
type LoginVersions = Pick<Session, "credentialVersion" | "secondFactorVersion">;

/** Logins on this node. A session ends as soon as a statement arrives that invalidates it. */
export class Sessions implements Service {
  readonly name = "logins";
  readonly #components: SessionsComponents;
  /** Background work that logins have started with the unsealed authority. */
  readonly #authorityWork = new Set<Promise<void>>();
  readonly #subscriptions = new Subscriptions();
  /** The ended sessions of users who are disabled, so that their browsers can say why. */
  #ofDisabledUsers: readonly Pick<Session, "pageKeyHash" | "userId">[] = [];

  constructor(components: SessionsComponents) {
    this.#components = components;
  }

  /** The store must have been started. */
  async start(): Promise<void> {
    this.#subscriptions.add(this.#components.trust.observe(() => this.#endInvalidSessions()));
    this.#endInvalidSessions();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await Promise.all(this.#authorityWork);
  }

  /**
   * @throws MeshError UNAUTHENTICATED, which names `code` if the password is right but a code is missing or wrong;
   *   RESOURCE_EXHAUSTED (locked out, with `retryAfterMs`); FAILED_PRECONDITION if a code cannot be checked without the time
   */
  async login(
    { code, userName, password, remember }: LoginRequest,
    origin: LoginOrigin,
  ): Promise<BegunSession> {
    const { nodeKey, store, trust } = this.#components;
    // Read before the slow password check, so that a password change during it invalidates this login.
    const { view } = trust;
    // All spellings of a name share one limit of attempts.
    const name = this.userNameOf(userName) ?? comparableName(userName);
    const key = await this.#unlock({ userName: name }, name, password, origin.address);
    const { id: userId, version: userVersion } = key.user;
    const credentialVersion = view.credentials.get(userId)?.version ?? 0;
    const lifetime = remember === true && store.limits.rememberedMs > 0 ? { remembered: true } : {};
    const versions = { credentialVersion, ...(await this.#checkSecondFactor(key, code, origin)) };
    const delegation = this.#delegate(key, { ...versions, ...lifetime });
    const who = { node: nodeKey.node, userId, userVersion, ...versions };
    const begun = await beginSession(
      this.#components,
      { ...who, ...lifetime, via: "password", roles: null, delegation },
      origin,
    );
    if (factorOf(userId, trust.view) !== undefined) this.#components.gate.noteCode(begun.principal);
    this.#useAuthority(key);
    return begun;
  }

  async logout(secret: string): Promise<void> {
    const { store } = this.#components;
    const session = store.find(secret, false);
    if (session !== undefined) store.end([session.id]);
    await store.sync();
  }

  /**
   * The id of the disabled user whose session in this browser has ended; a restart forgets it. It goes by the page key, because the
   * first refusal deletes the cookie.
   */
  disabledUserOf(pageKey: string): string | undefined {
    const wanted = hashOf(pageKey);
    return this.#ofDisabledUsers.findLast(({ pageKeyHash }) => pageKeyHash === wanted)?.userId;
  }

  /** The user name of the person who logs in with this text; undefined if there is none. */
  userNameOf(typed: string): string | undefined {
    return userByTypedName(this.#components.trust.view, typed)?.name;
  }

  /** The acting user's sessions on this node, or those of all users. */
  list(acting: Viewer, all: boolean): readonly SessionView[] {
    const { store } = this.#components;
    const now = nowOf(this.#components);
    return store
      .list()
      .filter(({ userId }) => all || userId === acting.principal.userId)
      .toSorted((one, other) => other.times.usedMs - one.times.usedMs)
      .map((session) => this.#viewOf(session, now, acting));
  }

  /**
   * Signs a short-lived token that all nodes accept.
   *
   * @param credentials as presented with this request
   * @throws MeshError PERMISSION_DENIED if they cannot sign
   */
  async jwt(acting: Acting, credentials: PresentedCredentials): Promise<Jwt> {
    const { source, facts } = jwtSource(acting, credentials, this.#components);
    return makeJwt(source, facts);
  }

  /** Signs a token that allows only emergency stops, on any node. @throws MeshError PERMISSION_DENIED as `jwt`, and for an API token */
  async stopPass(acting: Acting, credentials: PresentedCredentials): Promise<Jwt> {
    const { source, facts } = jwtSource(acting, credentials, this.#components);
    if (source.via === "api-token") {
      throw new MeshError(
        "PERMISSION_DENIED",
        "An API token already works on all nodes: it does not need a stop pass",
      );
    }
    return makeUserJwt(stopPass, source, facts);
  }

  /** @throws MeshError UNAUTHENTICATED */
  async changePassword({ password, newPassword }: PasswordChange, acting: Acting): Promise<void> {
    const { hasher, trust } = this.#components;
    const { principal, address } = acting;
    if (principal.userId === null) {
      throw new MeshError("PERMISSION_DENIED", "Change your password at the OpenID provider");
    }
    // Rate-limited like a login, so that a stolen session cannot be used to guess the password.
    const key = await this.#unlock({ id: principal.userId }, principal.userName, password, address);
    const { user, seed } = key;
    const envelope = await credentialOf({ signer: trust, hasher }, user, seed, newPassword);
    await keepSignatures(this.#components, { passwordOf: user.id }, key);
    const credentialVersion = trust.nextVersion(`credential/${user.id}`);
    await this.publishKeepingSession(envelope, key, acting, { credentialVersion });
    this.#useAuthority(key);
  }

  /**
   * Publishes a statement that ends the user's sessions, except for the one that they are acting in.
   *
   * @param versions the statement's version, under its name in a session
   * @throws MeshError as `Trust.publish`
   */
  async publishKeepingSession(
    envelope: Envelope,
    key: UserKey,
    { principal }: Acting,
    versions: Partial<LoginVersions>,
  ): Promise<void> {
    const { store, trust } = this.#components;
    const current = store.get(principal.credentialId);
    // Renew this session first, because publishing ends all that have the old version.
    if (current !== undefined && current.userId === key.user.id) {
      const delegation =
        current.delegation === null ? null : this.#delegate(key, { ...current, ...versions });
      store.renew(current.id, { ...versions, delegation });
    }
    try {
      await trust.publish([envelope]);
      await store.sync();
    } catch (error) {
      if (current !== undefined) {
        const { credentialVersion, delegation, secondFactorVersion } = current;
        store.renew(current.id, { credentialVersion, delegation, secondFactorVersion });
      }
      throw error;
    }
  }

  #viewOf(session: Session, now: Now, acting: Viewer): SessionView {
    const { store, trust } = this.#components;
    const { id, node, userId, via, address, userAgent, times } = session;
    const ends = endsAt(session, store.limits, now);
    return {
      id,
      node,
      userId,
      userName: trust.view.users.get(userId)?.name ?? "",
      via,
      current: acting.principal.credentialId === id,
      address,
      userAgent,
      createdAt: timestamp(wallTime(times.beganMs, now)),
      lastUsedAt: timestamp(wallTime(times.usedMs, now)),
      idleExpiresAt: timestamp(ends.idleMs),
      expiresAt: timestamp(ends.absoluteMs),
    };
  }

  async #unlock(
    name: Parameters<Keyring["unlockUser"]>[0],
    userName: string,
    password: string,
    address: string,
  ): Promise<UserKey> {
    const { keyring, limit, onLoginLocked, trust } = this.#components;
    const attempt = limit.attempt(address, userName);
    if ("retryAfterMs" in attempt) {
      const { retryAfterMs } = attempt;
      throw new MeshError("RESOURCE_EXHAUSTED", "Too many wrong passwords: wait a moment", {
        retryAfterMs,
        reason: "RATE_LIMITED",
      });
    }
    try {
      const key = await keyring.unlockUser(name, password);
      attempt.succeeded();
      return key;
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "UNAUTHENTICATED") attempt.abandoned();
      else if (attempt.locks) {
        // Report only a known name, because people type their password into the name field.
        onLoginLocked?.({ address, userName: userByName(trust.view, userName)?.name ?? "unknown user" });
      }
      throw error;
    }
  }

  async #checkSecondFactor(
    key: UserKey,
    code: string | undefined,
    origin: RequestOrigin,
  ): Promise<Pick<Session, "secondFactorVersion">> {
    const { trust, useCode } = this.#components;
    const statement = trust.view.secondFactors.get(key.user.id);
    if (statement === undefined) return {};
    if (statement.factor !== null) {
      if (code === undefined) throw codeNeeded();
      await useCode(key, statement.factor, code, origin);
    }
    return { secondFactorVersion: statement.version };
  }

  #delegate(key: UserKey, session: LoginVersions & Pick<Session, "remembered">): string {
    const { nodeKey, store, trust } = this.#components;
    const { id, version: userVersion } = key.user;
    const exp = Math.floor((trust.now() + limitsOf(session, store.limits).absoluteMs) / 1_000);
    const iss = trust.view.meshId;
    const { credentialVersion, secondFactorVersion } = session;
    const versions = { userVersion, credentialVersion, secondFactorVersion };
    return signDelegation({ iss, sub: id, node: nodeKey.node, ...versions, exp }, key);
  }

  /** Runs in the background, so that the login does not wait for it. */
  #useAuthority(key: UserKey): void {
    const { logger, onAuthorityUnlocked, trust } = this.#components;
    if (onAuthorityUnlocked === undefined) return;
    const work = (async () => {
      const authority = await openAuthority(key, trust.view);
      try {
        if (authority !== undefined) await onAuthorityUnlocked(authority);
      } finally {
        authority?.wipe();
      }
    })()
      .catch((error: unknown) =>
        logger.warn({ error }, "Failed to run the tasks that were waiting for an admin to log in"),
      )
      .finally(() => this.#authorityWork.delete(work));
    this.#authorityWork.add(work);
  }

  /** Ends the sessions of users who were logged out, disabled, reset or removed, or changed their password or second factor. A revoked node ends all. */
  #endInvalidSessions(): void {
    const { nodeKey, store, trust } = this.#components;
    const { view } = trust;
    const isMember = view.members.has(nodeKey.node);
    const ended = store.list().filter((session) => !isMember || !sessionHolds(session, view));
    this.#ofDisabledUsers = [...this.#ofDisabledUsers, ...ended]
      .filter(({ userId }) => view.users.get(userId)?.disabled)
      .map(({ pageKeyHash, userId }) => ({ pageKeyHash, userId }));
    store.end(ended.map(({ id }) => id));
  }
}

/** Only programs that cannot ask for a code show this message. */
function codeNeeded(): MeshError {
  return new MeshError(
    "UNAUTHENTICATED",
    "This user has a second factor, so the login needs a code. If this program cannot send one, upgrade it or use an API token",
    {
      fields: [{ field: "code", message: "enter the code from your authenticator app, or a recovery code" }],
      reason: "SECOND_FACTOR_NEEDED",
    },
  );
}

export interface BegunSession {
  /** For the cookie. */
  readonly secret: string;
  readonly principal: Principal;
  /** How long the browser keeps the cookie. Without it, the cookie ends when the browser closes. */
  readonly keepForMs?: number;
}

/** Begins a session. @throws MeshError UNAUTHENTICATED if the user was disabled or reset during the login */
export async function beginSession(
  components: Pick<SessionsComponents, "clock" | "store"> & { readonly trust: Pick<Trust, "view" | "now"> },
  login: Omit<NewSession, "address" | "userAgent">,
  { address, pageKey, userAgent }: LoginOrigin,
): Promise<BegunSession> {
  const { store, trust } = components;
  const logoutVersion = trust.view.logouts.get(login.userId)?.version ?? 0;
  const { secret, session } = store.create({ ...login, logoutVersion, address, userAgent }, pageKey);
  await store.sync();
  const principal = principalOfSession(session, trust.view, store.limits, nowOf(components));
  const cookie = session.remembered === true && { keepForMs: limitsOf(session, store.limits).absoluteMs };
  if (principal !== undefined) return { secret, principal, ...cookie };
  store.end([session.id]);
  throw new MeshError("UNAUTHENTICATED", "The user was changed in the meantime: log in again");
}
