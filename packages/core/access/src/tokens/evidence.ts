import { hash } from "node:crypto";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { AddressLimit, type AttemptPolicy, type Trust, type TrustView } from "@pi-controller/trust";
import type { CredentialAuthenticator } from "../authentication/authenticator.ts";
import { principalOfJwt } from "../authentication/bearer.ts";
import type { Acting, PresentedCredentials, Principal } from "../caller.ts";
import { type JwtSourceComponents, jwtSource } from "../sessions/jwt-source.ts";
import { EVIDENCE_TYPE } from "./jws.ts";
import { makeUserJwt, type UserJwtKind, verifyUserJwt } from "./user-jwt.ts";

export interface EvidenceComponents extends JwtSourceComponents {
  readonly trust: Pick<Trust, "view" | "now" | "clock">;
  readonly clock: Pick<Clock, "monotonic">;
  readonly authenticator: Pick<CredentialAuthenticator, "stillValid">;
}

const evidence: UserJwtKind = { type: EVIDENCE_TYPE, lifetimeMs: 5 * 60_000 };
/** It still has to be good when it gets there, by a clock that is a little ahead. */
const LEFT_MS = 60_000;
/** Users and programs that ask other nodes at the same time, one for each node; and those that others bring. */
const MAX_KEPT = 1_024;

/**
 * What a node shows that proves nothing costs signatures to find out. Its pauses are short: it asks for all of its users,
 * and may in good faith show outdated evidence for a user whose change it has not heard of yet.
 */
const LIMIT: AttemptPolicy = { free: 100, initialMs: 100, maximumMs: 1_000, forgetAfterMs: 5_000 };
const TOO_MANY = "Too much evidence that is not valid came from this node";

interface Kept<Value> {
  readonly value: Value;
  readonly untilMs: number;
  /** By how much the clock of the node that is to believe it was ahead of this one's when it was made. */
  readonly aheadByMs?: number;
}

/** When a clock was set by more than this, evidence for its node is made anew. */
const SET_MS = 30_000;

export type Evidence = ReturnType<typeof createEvidence>;

/**
 * What peers show each other as proof of who asks: like a JWT, but it names the one node that may believe it, as a node that
 * turned hostile must not speak for its users elsewhere, and is no bearer token (RFC 8725 sections 3.9 and 3.11). One that was
 * made is shown again, and one that was verified believed again, for as long as it is good and nothing has changed in the
 * mesh: signatures cost more than all else.
 */
export function createEvidence(components: EvidenceComponents) {
  const { authenticator, nodeKey, trust } = components;
  const limit = new AddressLimit(components, { policy: LIMIT });
  const made = new RecentMap<string, Kept<string>>(MAX_KEPT);
  const verified = new RecentMap<string, Kept<Principal>>(MAX_KEPT);
  let keptView: TrustView | undefined;

  return {
    /**
     * @param credentials as presented with this very request
     * @param audience who is to believe it
     * @throws MeshError PERMISSION_DENIED for credentials that are good for this node alone
     */
    async of(acting: Acting, credentials: PresentedCredentials, audience: NodeId): Promise<string> {
      const { via, credentialId } = acting.principal;
      const key = `${via} ${credentialId} ${audience}`;
      const { view, nowMs } = fresh();
      const aheadByMs = trust.clock.nowAt(audience) - nowMs;
      const kept = made.get(key);
      const isGood = kept !== undefined && nowMs < kept.untilMs;
      const isSameClock = Math.abs(aheadByMs - (kept?.aheadByMs ?? 0)) <= SET_MS;
      // A stream goes on asking with a principal whose session may have ended.
      if (isGood && isSameClock && authenticator.stillValid(acting.principal)) return kept.value;
      const { source, facts } = jwtSource(acting, credentials, components);
      // Only that node is to believe it, and judges by its own clock.
      const theirs = { ...facts, nowMs: facts.nowMs + aheadByMs };
      const { token, expiresAt } = makeUserJwt(evidence, source, theirs, { aud: audience });
      const untilMs = Date.parse(expiresAt) - aheadByMs - LEFT_MS;
      if (view === keptView) made.set(key, { value: token, untilMs, aheadByMs });
      return token;
    },

    /**
     * @param from the peer that brings it, and has made it: what is limited has to be limited for each of them
     * @throws MeshError UNAUTHENTICATED when it proves nothing, or something to another node
     */
    async verify(text: string, from: NodeId): Promise<Principal> {
      const { view, nowMs } = fresh();
      const key = hash("sha256", `${from} ${text}`, "base64url");
      const kept = verified.get(key);
      if (kept !== undefined && nowMs < kept.untilMs) return kept.value;
      const principal = await limit.guard(from, TOO_MANY, () => principalOf(text, from, view, nowMs));
      // What was verified with a view that has passed meanwhile is good for this request alone.
      const untilMs = principal.expiresAt === null ? nowMs : Date.parse(principal.expiresAt);
      if (view === keptView) verified.set(key, { value: principal, untilMs });
      return principal;
    },
  };

  async function principalOf(text: string, from: NodeId, view: TrustView, nowMs: number): Promise<Principal> {
    const jwt = await verifyUserJwt(evidence, text, view, nowMs);
    if (jwt.payload.aud !== nodeKey.node) {
      throw new MeshError("UNAUTHENTICATED", "The evidence of who asks is for another node");
    }
    if (jwt.payload["node"] !== from) {
      throw new MeshError("UNAUTHENTICATED", "The evidence of who asks was made by another node");
    }
    const principal = principalOfJwt(jwt, view, nowMs);
    if (principal !== undefined) return principal;
    throw new MeshError("UNAUTHENTICATED", "The evidence of who asks is not valid: nobody stands behind it");
  }

  /** With what was kept of an earlier view forgotten. */
  function fresh(): { readonly view: TrustView; readonly nowMs: number } {
    const { view } = trust;
    if (view !== keptView) {
      keptView = view;
      made.clear();
      verified.clear();
    }
    return { view, nowMs: trust.now() };
  }
}
