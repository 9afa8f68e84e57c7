import { hash, randomBytes } from "node:crypto";
import { type Clock, type Logger, limitedLogger, type Service, SingleTimer } from "@pi-controller/runtime";
import { MeshError, parseJson } from "@pi-controller/schema";
import { deriveKey, seal, unseal, utf8 } from "@pi-controller/trust";
import {
  fromStored,
  hasEnded,
  nowOf,
  type OidcGrant,
  oidcGrantSchema,
  type Session,
  type SessionLimits,
  toStored,
} from "./session.ts";
import { SessionDatabase, type StoredSession } from "./session-database.ts";

export interface SessionStoreComponents {
  readonly clock: Pick<Clock, "monotonic" | "setTimer">;
  /** Wall clock of the mesh, see `Trust.now`. */
  readonly trust: { now(): number };
  readonly logger: Logger;
  /** Called after sessions have ended, except for those that expired while the peer was not running. */
  readonly onEnded?: () => void;
  /** Keeps the ids of ended sessions while the database refuses to delete them, so that a restart does not revive them. */
  readonly unsavedLogouts?: { read(): Promise<string | undefined>; write(text: string): Promise<void> };
}

export interface SessionStoreOptions extends SessionLimits {
  /** Path of `sessions.db` in an existing folder, or `:memory:`. */
  readonly file: string;
  /** Beyond this, a user's least recently used session ends. */
  readonly maxPerUser: number;
  /** The same limit for all users together. */
  readonly maxSessions: number;
}

export const defaultSessionOptions = {
  idleMs: 8 * 3_600_000,
  absoluteMs: 7 * 86_400_000,
  rememberedMs: 30 * 86_400_000,
  maxPerUser: 50,
  maxSessions: 2_000,
} as const;

/** Delay before a session's use is written. It spares the SD card, and a power cut costs at most a minute of idle time. */
const WRITE_USE_AFTER_MS = 60_000;
const LOG_PERIOD_MS = 60_000;
const SECRET_BYTES = 32;
const MAX_USER_AGENT = 200;
const MAX_ADDRESS = 64;
/** The context of a sealed delegation, followed by its session's id. */
const SUBJECT = "session delegation ";
const GRANT_SUBJECT = "session oidc grant ";

export type NewSession = Omit<
  Session,
  "id" | "secretHash" | "pageKeyHash" | "sealedDelegation" | "sealedOidcGrant" | "times"
>;

/**
 * This node's sessions, kept in memory and on disk. Logging in and out still works while the disk fails, and the changes are
 * written once it recovers.
 */
export class SessionStore implements Service {
  readonly name = "sessions";
  readonly #components: SessionStoreComponents;
  readonly #options: SessionStoreOptions;
  readonly #limitedLogger: Logger;
  readonly #bySecret = new Map<string, Session>();
  readonly #byId = new Map<string, Session>();
  /** The keys that seal delegations, by session id. Only for sessions whose secret has been presented since the start. */
  readonly #delegationKeys = new Map<string, Uint8Array>();
  /** Ids of sessions with unwritten changes, including ended ones. */
  readonly #unwritten = new Set<string>();
  #rewriteAll = false;
  /** The content of `unsavedLogouts`. */
  #logouts: readonly string[] = [];
  #logoutsNoted: Promise<void> | undefined;
  #database: SessionDatabase | undefined;
  readonly #writeTimer: SingleTimer;

  constructor(components: SessionStoreComponents, options: SessionStoreOptions) {
    this.#components = components;
    this.#options = options;
    this.#limitedLogger = limitedLogger(components, LOG_PERIOD_MS);
    this.#writeTimer = new SingleTimer(components.clock, () => this.#write());
  }

  /** @throws MeshError when the file cannot be used */
  async start(): Promise<void> {
    const { logger } = this.#components;
    this.#database = await SessionDatabase.open(this.#options.file, (error) => {
      logger.warn(
        { error, file: this.#options.file },
        "The session database is damaged; all users must log in again",
      );
    });
    const sessions = this.#database.all();
    this.#logouts = await this.#readLogouts(sessions);
    const now = nowOf(this.#components);
    for (const { usedAtMs, ageMs, ...stored } of sessions) {
      const session = { ...stored, delegation: null, times: fromStored({ usedAtMs, ageMs }, now) };
      if (hasEnded(session, this.#options, now) || this.#logouts.includes(session.id))
        this.#unwritten.add(session.id);
      else this.#remember(session);
    }
    this.#write();
  }

  async stop(): Promise<void> {
    this.#writeTimer.cancel();
    // Rewrite all of them, because the wall clock may have been set since some were written.
    this.#rewriteAll = true;
    this.#write();
    const closed = this.#database?.close();
    this.#database = undefined;
    this.#bySecret.clear();
    this.#byId.clear();
    this.#delegationKeys.clear();
    await closed;
  }

  /** Resolves once earlier logins and logouts are durable, or the disk has refused them. */
  async sync(): Promise<void> {
    await this.#logoutsNoted;
    await this.#database?.sync().catch((error: unknown) => {
      this.#limitedLogger.error({ error }, "Failed to save sessions to disk");
    });
  }

  /** @returns the session and its secret, which is not stored */
  create(fields: NewSession, pageKey?: string): { readonly secret: string; readonly session: Session } {
    const secret = randomBytes(SECRET_BYTES).toString("base64url");
    const { monotonicMs } = nowOf(this.#components);
    const id = randomBytes(8).toString("hex");
    const key = delegationKey(secret);
    const session: Session = {
      ...fields,
      id,
      sealedDelegation: sealDelegation(key, id, fields.delegation),
      ...(fields.oidcGrant && { sealedOidcGrant: sealGrant(key, id, fields.oidcGrant) }),
      secretHash: hashOf(secret),
      pageKeyHash: pageKey === undefined ? null : hashOf(pageKey),
      address: fields.address.slice(0, MAX_ADDRESS),
      userAgent: fields.userAgent.slice(0, MAX_USER_AGENT),
      times: { beganMs: monotonicMs, usedMs: monotonicMs },
    };
    this.#makeRoom(session.userId);
    this.#delegationKeys.set(id, key);
    this.#remember(session);
    this.#changed(session.id);
    this.#write();
    return { secret, session };
  }

  /** Finds a session by its secret. @param use false to leave its idle time unchanged */
  find(secret: string, use = true): Session | undefined {
    const found = this.#bySecret.get(hashOf(secret));
    if (found === undefined) return undefined;
    const session = this.#delegationKeys.has(found.id) ? found : this.#opened(found, secret);
    const now = nowOf(this.#components);
    if (hasEnded(session, this.#options, now)) {
      this.end([session.id]);
      return undefined;
    }
    if (!use) return session;
    const used = { ...session, times: { ...session.times, usedMs: now.monotonicMs } };
    this.#remember(used);
    this.#changed(session.id);
    return used;
  }

  /**
   * Checks the page key that came with a session's secret. A program's session matches no key, so that a page never works in a
   * session whose cookie somebody has planted. A session that was stored without one is bound to the first key that it is used with.
   *
   * @returns true also if there is no such session
   */
  acceptPageKey(secret: string, pageKey: string | undefined): boolean {
    const session = this.#bySecret.get(hashOf(secret));
    if (session === undefined) return true;
    const pageKeyHash = pageKey === undefined ? null : hashOf(pageKey);
    if (session.pageKeyHash !== undefined) return session.pageKeyHash === pageKeyHash;
    if (pageKeyHash !== null) {
      this.#remember({ ...session, pageKeyHash });
      this.#changed(session.id);
      this.#write();
    }
    return true;
  }

  get(id: string): Session | undefined {
    const session = this.#byId.get(id);
    return session === undefined || hasEnded(session, this.#options, nowOf(this.#components))
      ? undefined
      : session;
  }

  /** The active sessions. */
  list(): readonly Session[] {
    const now = nowOf(this.#components);
    return [...this.#byId.values()].filter((session) => !hasEnded(session, this.#options, now));
  }

  /** Updates a session after a change of its password or second factor. Does nothing if it has ended. */
  renew(
    id: string,
    fields: Partial<
      Pick<Session, "credentialVersion" | "secondFactorVersion" | "userVersion" | "delegation">
    >,
  ): void {
    const session = this.#byId.get(id);
    if (session === undefined) return;
    const renewed = { ...session, ...fields };
    const key = this.#delegationKeys.get(id);
    const sealedDelegation = key === undefined ? null : sealDelegation(key, id, renewed.delegation);
    this.#remember({ ...renewed, sealedDelegation });
    this.#changed(id);
    this.#write();
  }

  /** @returns the number of sessions that were ended */
  end(ids: readonly string[]): number {
    const ended = ids.flatMap((id) => this.#byId.get(id) ?? []);
    for (const session of ended) {
      this.#byId.delete(session.id);
      this.#bySecret.delete(session.secretHash);
      this.#delegationKeys.delete(session.id);
      this.#changed(session.id);
    }
    if (ended.length > 0) {
      this.#write();
      this.#components.onEnded?.();
    }
    return ended.length;
  }

  get limits(): SessionLimits {
    return this.#options;
  }

  /** Unseals a session's delegation or OpenID grant with its secret. */
  #opened(session: Session, secret: string): Session {
    const key = delegationKey(secret);
    this.#delegationKeys.set(session.id, key);
    try {
      const { id, sealedDelegation, sealedOidcGrant } = session;
      const opened = {
        ...session,
        delegation: openDelegation(key, id, sealedDelegation),
        ...(sealedOidcGrant !== undefined && { oidcGrant: openGrant(key, id, sealedOidcGrant) }),
      };
      this.#remember(opened);
      return opened;
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      this.#components.logger.warn(
        { error, session: session.id },
        "A stored session is damaged, so it only works on this node",
      );
      return session;
    }
  }

  #remember(session: Session): void {
    this.#bySecret.set(session.secretHash, session);
    this.#byId.set(session.id, session);
  }

  /** Ends expired sessions, and the least recently used ones beyond the limits. */
  #makeRoom(userId: string): void {
    const { maxPerUser, maxSessions } = this.#options;
    const now = nowOf(this.#components);
    const all = [...this.#byId.values()];
    const over = new Set(all.filter((session) => hasEnded(session, this.#options, now)));
    const byUse = all
      .filter((session) => !over.has(session))
      .toSorted((one, other) => one.times.usedMs - other.times.usedMs);
    const own = byUse.filter((session) => session.userId === userId);
    for (const session of own.slice(0, Math.max(0, own.length - maxPerUser + 1))) over.add(session);
    const rest = byUse.filter((session) => !over.has(session));
    for (const session of rest.slice(0, Math.max(0, rest.length - maxSessions + 1))) over.add(session);
    this.end([...over].map(({ id }) => id));
  }

  /** Marks a session as changed, and schedules a write within a minute. */
  #changed(id: string): void {
    this.#unwritten.add(id);
    this.#writeTimer.ensure(WRITE_USE_AFTER_MS);
  }

  #write(): void {
    if (this.#database === undefined || (this.#unwritten.size === 0 && !this.#rewriteAll)) return;
    const now = nowOf(this.#components);
    const ids = this.#rewriteAll ? [...this.#byId.keys()] : [...this.#unwritten];
    const put = ids.flatMap((id): StoredSession[] => {
      const session = this.#byId.get(id);
      if (session === undefined) return [];
      const { times, delegation: _delegation, oidcGrant: _grant, ...stored } = session;
      return [{ ...stored, ...toStored(times, now) }];
    });
    const remove = this.#rewriteAll ? "all" : ids.filter((id) => !this.#byId.has(id));
    try {
      this.#database.write({ put, remove });
      this.#unwritten.clear();
      this.#rewriteAll = false;
      this.#noteLogouts([]);
    } catch (error) {
      const ended = [...this.#unwritten].filter((id) => !this.#byId.has(id));
      this.#noteLogouts([...new Set([...this.#logouts, ...ended])].slice(0, 2 * this.#options.maxSessions));
      this.#limitedLogger.error({ error }, "Failed to save sessions to disk");
      if (this.#unwritten.size > 2 * this.#options.maxSessions) {
        this.#unwritten.clear();
        this.#rewriteAll = true;
      }
      this.#writeTimer.ensure(WRITE_USE_AFTER_MS);
    }
  }

  /** After a read error, any of the stored sessions may have ended, so all of them do. */
  async #readLogouts(stored: readonly StoredSession[]): Promise<readonly string[]> {
    const { logger, unsavedLogouts } = this.#components;
    try {
      return (await unsavedLogouts?.read())?.match(/\S+/g) ?? [];
    } catch (error) {
      logger.warn({ error }, "Cannot read which sessions have ended; all users must log in again");
      return stored.map(({ id }) => id);
    }
  }

  #noteLogouts(ids: readonly string[]): void {
    if (ids.length === this.#logouts.length) return;
    this.#logouts = ids;
    this.#logoutsNoted = this.#components.unsavedLogouts
      ?.write(ids.join("\n"))
      .catch((error: unknown) => this.#limitedLogger.error({ error }, "Failed to note the ended sessions"));
  }
}

export function hashOf(secret: string): string {
  return hash("sha256", secret, "base64url");
}

/**
 * Derives the key that seals a session's delegation on disk. Only the browser has the secret, so a stolen card cannot act for
 * the users who are logged in.
 */
function delegationKey(secret: string): Uint8Array {
  return deriveKey(utf8(secret), "session delegation");
}

/** @param session the session's id, to which the sealed text is bound */
function sealDelegation(key: Uint8Array, session: string, delegation: string | null): string | null {
  return delegation === null ? null : seal(key, utf8(delegation), SUBJECT + session);
}

/** @throws MeshError DATA_LOSS when it was not sealed for this session with this key */
function openDelegation(key: Uint8Array, session: string, sealed: string | null): string | null {
  return sealed === null ? null : new TextDecoder().decode(unseal(key, sealed, SUBJECT + session));
}

function sealGrant(key: Uint8Array, session: string, grant: OidcGrant): string {
  return seal(key, utf8(JSON.stringify(grant)), GRANT_SUBJECT + session);
}

/** @throws MeshError as `openDelegation` */
function openGrant(key: Uint8Array, session: string, sealed: string): OidcGrant | undefined {
  const text = new TextDecoder().decode(unseal(key, sealed, GRANT_SUBJECT + session));
  return oidcGrantSchema.safeParse(parseJson(text)).data;
}
