import type { Observed, ReservationId } from "@pi-controller/hardware/schemas";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { type MembershipState, type RemoteValue, remoteValue } from "@pi-controller/schema";

/** Some hundred bytes each. */
const MAX_KEPT = 8_192;
/** Of what a fault is told with: the owner's words, and a hostile owner has many. */
const MAX_FAULT_CHARACTERS = 500;

interface Kept {
  readonly value: Observed;
  readonly asOf: string;
  readonly heardAtMs: number;
}

/** What owners said last of their pins, in bounded memory: all that is left when they cannot be asked any more. */
export class HeardPins {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #kept = new RecentMap<ReservationId, Kept>(MAX_KEPT);

  constructor(components: { readonly clock: Pick<Clock, "monotonic"> }) {
    this.#clock = components.clock;
  }

  /** The owner has just said so: that is how it is now, whatever is believed of the owner. */
  current(
    id: ReservationId,
    { observed, asOf }: { readonly observed: Observed; readonly asOf: string },
    membership: MembershipState,
  ): RemoteValue<Observed> {
    const fault = observed.fault?.slice(0, MAX_FAULT_CHARACTERS) ?? null;
    const kept = { value: { ...observed, fault }, asOf, heardAtMs: this.#clock.monotonic() };
    this.#kept.set(id, kept);
    // Its age is none, however long this has taken.
    const value = remoteValue({ value: kept.value, asOf, ageMs: 0 }, "alive", 0);
    return { ...value, membership };
  }

  /** The owner was asked and did not answer, or was not asked: what it said last, which says nothing of now. */
  unknown(id: ReservationId, membership: MembershipState): RemoteValue<Observed> {
    const kept = this.#kept.get(id);
    if (kept === undefined) return remoteValue<Observed>(undefined, membership, Number.NEGATIVE_INFINITY);
    const ageMs = Math.max(0, Math.round(this.#clock.monotonic() - kept.heardAtMs));
    return remoteValue({ value: kept.value, asOf: kept.asOf, ageMs }, membership, Number.NEGATIVE_INFINITY);
  }
}
