import type { Observed, ReservationId } from "@pi-controller/hardware/schemas";
import { type Clock, RecentMap } from "@pi-controller/runtime";
import { type MembershipState, type RemoteValue, remoteValue } from "@pi-controller/schema";

/** A few hundred bytes each. */
const MAX_KEPT = 8_192;
/** The owner supplies the fault message, and a hostile one could make it huge. */
const MAX_FAULT_CHARACTERS = 500;

interface Kept {
  readonly value: Observed;
  readonly asOf: string;
  readonly heardAtMs: number;
}

/** A bounded cache of the pin states that owners last reported, for when they are not responding. */
export class PinStateCache {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #kept = new RecentMap<ReservationId, Kept>(MAX_KEPT);

  constructor(components: { readonly clock: Pick<Clock, "monotonic"> }) {
    this.#clock = components.clock;
  }

  /** Records a state that the owner has just reported. It is current, whatever the owner's membership state. */
  current(
    id: ReservationId,
    { observed, asOf }: { readonly observed: Observed; readonly asOf: string },
    membership: MembershipState,
  ): RemoteValue<Observed> {
    const fault = observed.fault?.slice(0, MAX_FAULT_CHARACTERS) ?? null;
    const kept = { value: { ...observed, fault }, asOf, heardAtMs: this.#clock.monotonic() };
    this.#kept.set(id, kept);
    // The age is zero, however long the request took.
    const value = remoteValue({ value: kept.value, asOf, ageMs: 0 }, "alive", 0);
    return { ...value, membership };
  }

  /** The last reported state, which may be outdated, for an owner that did not answer or was not asked. */
  unknown(id: ReservationId, membership: MembershipState): RemoteValue<Observed> {
    const kept = this.#kept.get(id);
    if (kept === undefined) return remoteValue<Observed>(undefined, membership, Number.NEGATIVE_INFINITY);
    const ageMs = Math.max(0, Math.round(this.#clock.monotonic() - kept.heardAtMs));
    return remoteValue({ value: kept.value, asOf: kept.asOf, ageMs }, membership, Number.NEGATIVE_INFINITY);
  }
}
