import type { PrincipalView } from "@pi-controller/schema";
import { useEffect, useRef } from "preact/hooks";
import { Banner } from "../components/notices.tsx";
import { useIdentity, usePeerNow, usePrincipal } from "../context.ts";
import { formatCountdown } from "../format/time.ts";

/** Tells that the session is about to end, and asks the peer when it has. */
export function SessionEndBanner() {
  const identity = useIdentity();
  const principal = usePrincipal();
  const now = usePeerNow();
  const end = now === null ? null : sessionEndOf(principal, now);
  const kind = end?.kind ?? null;
  const over = end !== null && end.remainingMs <= 0;
  // Whatever has been asked in the meantime has kept the session: the times known here may be old.
  const asked = useRef("");
  useEffect(() => {
    const state = `${kind} ${over}`;
    if (kind !== null && asked.current !== state) void identity.refresh();
    asked.current = state;
  }, [kind, over]);
  if (end === null || over) return null;
  return (
    <Banner kind="info" label="Session">
      <p>
        <span class="visually-hidden" role="status">
          Your session ends soon.
        </span>
        <strong>Your session ends in {formatCountdown(end.remainingMs)}.</strong> {advice[end.kind]}
      </p>
    </Banner>
  );
}

const advice: Readonly<Record<SessionEnd["kind"], string>> = {
  unused: "It is extended when you use the page.",
  absolute: "Save your changes now: you will need to log in again.",
};

interface SessionEnd {
  readonly remainingMs: number;
  /** `unused`: using it again keeps it. `absolute`: it ends in any case. */
  readonly kind: "unused" | "absolute";
}

/** From here on one is told. */
const WARN_MS = 10 * 60_000;

/**
 * Whether the session ends soon, and why.
 *
 * @param nowMs by the clock by which the peer judges expiry
 */
export function sessionEndOf(
  { idleExpiresAt, expiresAt }: Pick<PrincipalView, "idleExpiresAt" | "expiresAt">,
  nowMs: number,
): SessionEnd | null {
  const absolute = expiresAt === null ? Number.POSITIVE_INFINITY : Date.parse(expiresAt) - nowMs;
  const unused = idleExpiresAt === null ? Number.POSITIVE_INFINITY : Date.parse(idleExpiresAt) - nowMs;
  const end: SessionEnd =
    unused < absolute ? { remainingMs: unused, kind: "unused" } : { remainingMs: absolute, kind: "absolute" };
  return end.remainingMs <= WARN_MS ? end : null;
}
