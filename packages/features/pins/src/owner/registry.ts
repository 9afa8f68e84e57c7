import type { Pull, ReservationId } from "@pi-controller/hardware/schemas";
import { RecentMap } from "@pi-controller/runtime";
import type { EndReason, Ledger } from "../ledger/ledger.ts";
import type { Reservation } from "./reservation.ts";
import { offPullOf } from "./stopping/safe-state.ts";

/** How many ended reservations are remembered, so that a holder who missed the end learns the reason. */
const MAX_ENDED = 1_024;

/** This node's reservations in memory, and the reasons why recent ones ended. */
export class Registry implements Ledger {
  readonly entries = new Map<ReservationId, Reservation>();
  /** For each header line, the pull that keeps its last output off. The load is likely still there when somebody reads the pin. */
  readonly offPulls = new Map<number, Pull>();
  readonly #byLine = new Map<number, Reservation>();
  readonly #ended = new RecentMap<ReservationId, EndReason>(MAX_ENDED);

  add(reservation: Reservation): void {
    this.entries.set(reservation.id, reservation);
    const { phase, line, ownsHardware } = reservation;
    // From now on, changes on the pin are attributed to this reservation.
    if (phase !== "waiting" && line !== null && ownsHardware) this.#byLine.set(line, reservation);
  }

  remove(reservation: Reservation, reason: EndReason): void {
    this.forget(reservation);
    this.#ended.set(reservation.id, reason);
  }

  /** Removes a reservation without remembering that it ended. */
  forget(reservation: Reservation): void {
    this.entries.delete(reservation.id);
    const { line } = reservation;
    if (line !== null && this.#byLine.get(line) === reservation) this.#byLine.delete(line);
  }

  noteOffPull({ isDriven, isOnExpander, line, record }: Reservation): void {
    if (isDriven && !isOnExpander && line !== null) this.offPulls.set(line, offPullOf(record));
  }

  get(id: ReservationId): Reservation | undefined {
    return this.entries.get(id);
  }

  atLine(line: number): Reservation | undefined {
    return this.#byLine.get(line);
  }

  /** Why it ended; undefined if it still exists, never existed, or ended long ago. */
  endOf(id: ReservationId): EndReason | undefined {
    return this.#ended.get(id);
  }

  all(): readonly Reservation[] {
    return [...this.entries.values()];
  }

  /** The reservations whose pins or devices this node drives, or drove until now. */
  driven(): readonly Reservation[] {
    return this.all().filter(
      ({ isDriven, ownsHardware, phase }) =>
        isDriven && ownsHardware && (phase === "held" || phase === "setting-up"),
    );
  }

  /** The queued requests that would drive a pin as soon as they are granted. */
  waitingOutputs(): readonly Reservation[] {
    return this.all().filter(({ isDriven, line, phase }) => isDriven && line !== null && phase === "waiting");
  }

  /** The reservations that have not ended. */
  standing(): Ledger {
    return { entries: new Map([...this.entries].filter(([, { phase }]) => phase !== "ended")) };
  }

  findRequest(requestKey: string): Reservation | undefined {
    return this.all().find(({ record, phase }) => record.requestKey === requestKey && phase !== "ended");
  }
}
