import type { CertificateView } from "@pi-controller/schema";

/** How far a certificate is through its lifetime. */
export interface Expiry {
  /** 0 when it was issued, 1 when it expires. */
  readonly used: number;
  /** When it is renewed automatically, on the same scale; null if it is not. */
  readonly renewal: number | null;
  /** `late`: its renewal is overdue. */
  readonly state: "not-yet" | "good" | "soon" | "late" | "expired";
}

/** A certificate without automatic renewal needs attention this long before it expires. */
const SOON_MS = 60 * 24 * 3_600_000;
/** How long a renewal may be overdue before it counts as late. */
const LATE_MS = 24 * 3_600_000;

export type Life = Pick<CertificateView, "notBefore" | "notAfter" | "renewsAt">;

/** @param nowMs the time on the clock that the peer uses for expiry */
export function expiryOf({ notBefore, notAfter, renewsAt }: Life, nowMs: number): Expiry {
  const start = Date.parse(notBefore);
  const end = Date.parse(notAfter);
  const part = (time: number) => Math.min(1, Math.max(0, (time - start) / Math.max(1, end - start)));
  const renewalMs = renewsAt === null ? null : Date.parse(renewsAt);
  return {
    used: part(nowMs),
    renewal: renewalMs === null ? null : part(renewalMs),
    state: stateOf(start, end, renewalMs, nowMs),
  };
}

function stateOf(start: number, end: number, renewal: number | null, now: number): Expiry["state"] {
  if (now >= end) return "expired";
  if (now < start) return "not-yet";
  if (renewal !== null) return now > renewal + LATE_MS ? "late" : "good";
  return end - now < SOON_MS ? "soon" : "good";
}
