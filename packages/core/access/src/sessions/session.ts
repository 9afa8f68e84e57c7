import type { Clock } from "@pi-controller/runtime";
import { MeshError, nodeIdSchema, roleNameSchema } from "@pi-controller/schema";
import { type Trust, type TrustView, userIdSchema } from "@pi-controller/trust";
import * as z from "zod";
import { principalOf } from "../authentication/principal.ts";
import type { Principal } from "../caller.ts";

/** A login, as it is kept: not the secret, which the browser has alone. */
export const sessionSchema = z.object({
  /** Names the session to people and in lists; says nothing of the secret. */
  id: z.string(),
  /** SHA-256 of the secret, base64url. */
  secretHash: z.string(),
  node: nodeIdSchema,
  userId: userIdSchema,
  /** Versions of the user's statements at the login. */
  userVersion: z.int(),
  credentialVersion: z.int(),
  via: z.enum(["password", "oidc"]),
  /** Of the user's roles, those that the OpenID provider leaves them; null for all. */
  roles: z.array(roleNameSchema).nullable(),
  address: z.string(),
  userAgent: z.string(),
  /** `Session.delegation`, as only the session's secret opens it. */
  sealedDelegation: z.string().nullable(),
});
export type Session = z.infer<typeof sessionSchema> & {
  readonly times: SessionTimes;
  /**
   * What the user's key signed at the login: that this node may speak for them. Never on the disk; after a restart it
   * is there again when the session is used.
   */
  readonly delegation: string | null;
};

/**
 * Whether what somebody proved at a login still holds: their account is there and enabled, was not disabled or reset
 * since, nor has another password. A login that is ahead of this view was made by what has not arrived yet.
 */
export function loginHolds(
  login: Pick<Session, "userId" | "userVersion" | "credentialVersion">,
  view: Pick<TrustView, "users" | "credentials">,
): boolean {
  const user = view.users.get(login.userId);
  const credential = view.credentials.get(login.userId);
  return (
    user !== undefined &&
    !user.disabled &&
    login.userVersion >= (user.sessionsSince ?? 1) &&
    credential !== undefined &&
    login.credentialVersion >= credential.version
  );
}

export function sessionExpired(): MeshError {
  return new MeshError("UNAUTHENTICATED", "Your session has expired: log in again");
}

/** @returns who has this session, or undefined when the login behind it does not hold any more */
export function principalOfSession(
  session: Session,
  view: TrustView,
  limits: SessionLimits,
  now: Now,
): Principal | undefined {
  const user = view.users.get(session.userId);
  if (user === undefined || !loginHolds(session, view)) return undefined;
  const ends = endsAt(session.times, limits, now);
  return principalOf(user, view, {
    via: session.via === "oidc" ? "oidc" : "session",
    credentialId: session.id,
    onlyRoles: session.roles,
    idleExpiresAtMs: ends.idleMs,
    expiresAtMs: ends.absoluteMs,
  });
}

export interface SessionLimits {
  /** Since it was last used. */
  readonly idleMs: number;
  /** Since it began. */
  readonly absoluteMs: number;
}

/**
 * When a session began and was last used, in monotonic time of this process (negative for before it): a wall clock
 * that is set right, or wrong, neither ends a session nor revives one.
 */
export interface SessionTimes {
  readonly beganMs: number;
  readonly usedMs: number;
}

/** The same as it outlives the process. */
export interface StoredTimes {
  /** How old the session was when it was last used. */
  readonly ageMs: number;
  /** Wall clock. */
  readonly usedAtMs: number;
}

/** Now, by both clocks. */
export interface Now {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/** @param trust has the wall clock of the mesh */
export function nowOf({ clock, trust }: { clock: Pick<Clock, "monotonic">; trust: Pick<Trust, "now"> }): Now {
  return { wallMs: trust.now(), monotonicMs: clock.monotonic() };
}

export function hasEnded(times: SessionTimes, limits: SessionLimits, { monotonicMs }: Now): boolean {
  return monotonicMs >= times.usedMs + limits.idleMs || monotonicMs >= times.beganMs + limits.absoluteMs;
}

/** When a session will have ended by itself, by the wall clock. */
export function endsAt(
  times: SessionTimes,
  limits: SessionLimits,
  now: Now,
): { readonly idleMs: number; readonly absoluteMs: number } {
  const absoluteMs = wallTime(times.beganMs, now) + limits.absoluteMs;
  return { idleMs: Math.min(wallTime(times.usedMs, now) + limits.idleMs, absoluteMs), absoluteMs };
}

export function wallTime(monotonicMs: number, now: Now): number {
  return Math.floor(now.wallMs - (now.monotonicMs - monotonicMs));
}

export function toStored(times: SessionTimes, now: Now): StoredTimes {
  return { ageMs: Math.floor(times.usedMs - times.beganMs), usedAtMs: wallTime(times.usedMs, now) };
}

/**
 * How a stored session goes on. Only the time between its last use and now is taken from the wall clock; when that
 * has gone back, no time has passed, and the age that the session had stays with it.
 */
export function fromStored({ ageMs, usedAtMs }: StoredTimes, now: Now): SessionTimes {
  const usedMs = now.monotonicMs - Math.max(0, now.wallMs - usedAtMs);
  return { usedMs, beganMs: usedMs - ageMs };
}
