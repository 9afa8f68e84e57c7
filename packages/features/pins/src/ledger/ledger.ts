import type { GpioMode, PwmMode, ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import type { MeshError } from "@pi-controller/schema";
import type { GpioQuota, GpioQuotaView } from "../contract/schemas/safety.ts";

/**
 * A resource that a reservation occupies. Two claims on one key conflict unless they have the same `share`: the devices
 * on a bus share its pins, to the exclusion of everyone else.
 */
export interface Claim {
  /** Such as `gpio:18`, `pwm:pwm0`, `i2c-1:0x48` or `spi-0.0`. */
  readonly key: string;
  readonly share: string | null;
}

/** Board-specific rules for resources. */
export interface ResourceRules {
  /** Canonical text. @throws MeshError INVALID_ARGUMENT that names the field `resource` and what was expected */
  canonical(text: string): string;
  /**
   * @throws MeshError INVALID_ARGUMENT for an unsupported mode; FAILED_PRECONDITION if the resource is reserved for an
   *   on-board function or belongs to an enabled bus
   */
  claims(resource: string, mode: GpioMode): readonly Claim[];
  /**
   * The methods that can generate this PWM frequency on the pin, best first; never empty. Only one if `method`
   * specifies it.
   *
   * @throws as `claims`
   */
  pwmMethods(resource: string, mode: PwmMode): readonly PwmMethod[];
}

export type PwmMethod = "hardware" | "software";

/** The amounts that count against a quota. */
export type Usage = Readonly<GpioQuotaView["used"]>;

export interface Limits {
  quotaOf(namespace: string): GpioQuota | undefined;
  /** A tenant's usage on other nodes, according to their documents. */
  usedElsewhere(namespace: string): Usage;
  /** The board's power budget; null if unlimited. */
  readonly boardMilliwatts: number | null;
}

/** A local reservation: its record and its in-memory state. */
export interface Entry {
  readonly record: ReservationRecord;
  readonly claims: readonly Claim[];
  /** When the lease (granted) or wait (queued) ends, on the machine's monotonic clock; null if never. */
  readonly endsAtMs: number | null;
  /** Time of the last write, for the watchdog. */
  readonly lastWriteMs: number;
}

/** All reservations of this node. Decisions only read it; the owner replaces entries. */
export interface Ledger {
  readonly entries: ReadonlyMap<ReservationId, Entry>;
}

export type Decision =
  /** The reservations in `preempted` end to make room. */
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
  | "not restored"
  | "stolen"
  | "old card";

/** One moment on both clocks of a machine. */
export interface Instant {
  /** Monotonic, as `Entry.endsAtMs`. */
  readonly uptimeMs: number;
  /** Unix time. */
  readonly wallMs: number;
}

/** Returns the first claim that conflicts with `others`, if any. */
export function conflictOf(claims: readonly Claim[], others: readonly Claim[]): Claim | undefined {
  return claims.find((claim) =>
    others.some((other) => other.key === claim.key && (claim.share === null || claim.share !== other.share)),
  );
}

/** The granted reservations that conflict with these claims. */
export function holdersInTheWay(ledger: Ledger, claims: readonly Claim[]): readonly Entry[] {
  return [...ledger.entries.values()].filter(
    (entry) => entry.record.state === "granted" && conflictOf(claims, entry.claims) !== undefined,
  );
}
