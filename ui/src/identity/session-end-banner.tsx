import type { PrincipalView } from "@pi-controller/schema";
import { useEffect, useRef } from "preact/hooks";
import { Banner } from "../components/notices.tsx";
import { useIdentity, usePeerNow, usePrincipal } from "../context.ts";
import { formatCountdown } from "../format/time.ts";

/** Warns that the session is about to end, and refreshes the status once it has. */
export function SessionEndBanner() {
  const identity = useIdentity();
  const principal = usePrincipal();
  const now = usePeerNow();
  const end = now === null ? null : sessionEndOf(principal, now);
  const kind = end?.kind ?? null;
  const over = end !== null && end.remainingMs <= 0;
  // Recent requests may have extended the session, so the cached times may be stale.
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
  /** `unused`: the idle timeout, which any request extends. `absolute`: cannot be extended. */
  readonly kind: "unused" | "absolute";
}

/** How long before the end the warning appears. */
const WARN_MS = 10 * 60_000;

/**
 * When and why the session ends, or null if that is not soon.
 *
 * @param nowMs the time on the clock that the peer uses for expiry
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
