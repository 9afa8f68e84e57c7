import type { GpioMode, PwmMode, ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import type { MeshError } from "@pi-controller/schema";
import type { GpioQuota, GpioQuotaView } from "../contract/schemas/safety.ts";

/**
 * What a reservation takes. Two claims on one key conflict unless both have the same `share`: all devices of a bus
 * share its pins, and nobody else may have them.
 */
export interface Claim {
  /** As `gpio:18`, `pwm:pwm0`, `i2c-1:0x48`, `spi-0.0`. */
  readonly key: string;
  readonly share: string | null;
}

/** Looks at the board. */
export interface ResourceRules {
  /** Canonical text. @throws MeshError INVALID_ARGUMENT that names the field `resource` and what was expected */
  canonical(text: string): string;
  /**
   * @throws MeshError INVALID_ARGUMENT for a mode that the resource cannot have, FAILED_PRECONDITION for what is
   *   reserved for something on the board or is a pin of a bus that is on
   */
  claims(resource: string, mode: GpioMode): readonly Claim[];
  /**
   * Ways in which a PWM signal of this frequency can be made at the pin, the better one first; never empty. One where
   * `method` names it. @throws as `claims`
   */
  pwmMethods(resource: string, mode: PwmMode): readonly PwmMethod[];
}

export type PwmMethod = "hardware" | "software";

/** What counts against a quota. */
export type Usage = Readonly<GpioQuotaView["used"]>;

export interface Limits {
  quotaOf(namespace: string): GpioQuota | undefined;
  /** What a tenant holds on other nodes, as far as their documents say. */
  usedElsewhere(namespace: string): Usage;
  /** Of this board; null: unlimited. */
  readonly boardMilliwatts: number | null;
}

/** A reservation of this node in memory: the record, and what is not written down. */
export interface Entry {
  readonly record: ReservationRecord;
  readonly claims: readonly Claim[];
  /** End of the term (granted) or of the wait (waiting), by the machine's monotonic clock; null: none. */
  readonly endsAtMs: number | null;
  /** Of the last write; for the watchdog. */
  readonly lastWriteMs: number;
}

/** All reservations of this node. Decisions only read it; the owner replaces entries. */
export interface Ledger {
  readonly entries: ReadonlyMap<ReservationId, Entry>;
}

export type Decision =
  /** It gets it; those named lose theirs to it. */
  | { readonly kind: "grant"; readonly preempted: readonly ReservationId[] }
  | { readonly kind: "wait"; readonly position: number }
  | { readonly kind: "refuse"; readonly error: MeshError };

export type EndReason =
  | "released"
  | "expired"
  | "watchdog"
  | "preempted"
  | "forced"
  | "gave up waiting"
  | "not restored";

/** One moment on both clocks of a machine. */
export interface Instant {
  /** Monotonic, as `Entry.endsAtMs`. */
  readonly uptimeMs: number;
  /** Since 1970, as people read it. */
  readonly wallMs: number;
}

/** The first of the claims that cannot stand beside the others; undefined: all can. */
export function conflictOf(claims: readonly Claim[], others: readonly Claim[]): Claim | undefined {
  return claims.find((claim) =>
    others.some((other) => other.key === claim.key && (claim.share === null || claim.share !== other.share)),
  );
}

/** Those that hold something of what is claimed. */
export function holdersInTheWay(ledger: Ledger, claims: readonly Claim[]): readonly Entry[] {
  return [...ledger.entries.values()].filter(
    (entry) => entry.record.state === "granted" && conflictOf(claims, entry.claims) !== undefined,
  );
}
