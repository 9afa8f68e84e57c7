import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import { SingleTimer } from "@pi-controller/runtime";
import type { BaseParts } from "../base-parts.ts";
import type { LeaseNotes } from "../leases/lease-notes.ts";
import type { Reservation } from "../reservation.ts";

/** How often the records of pins that keep changing their mode are written. */
const INTERVAL_MS = 15_000;

interface Parts extends Pick<BaseParts, "clock" | "enqueue" | "records" | "stops"> {
  readonly notes: Pick<LeaseNotes, "now">;
}

/**
 * - `saved`: the record has the current mode.
 * - `behind`: the mode has changed in this interval, so the record may have an older one.
 * - `settling`: the record has the current mode, but is still marked, because more changes are likely.
 */
type RecordState = "saved" | "behind" | "settling";

/**
 * Stores changed modes without wearing out the card. Every change goes into the lease file, which is not synced but survives a
 * kill. A single change also goes into the record at once. While more follow, the record is only written periodically, and is
 * marked as stopped, so that after a power cut the pin stays safe instead of being driven in an outdated mode.
 */
export class ModeRecords {
  readonly #parts: Parts;
  /** The reservations whose mode has changed recently. */
  readonly #recent = new Map<Reservation, RecordState>();
  readonly #timer: SingleTimer;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#timer = new SingleTimer(parts.clock, () => parts.enqueue(() => this.#catchUp()));
  }

  /** Resolves once no restart would drive the pin in its previous mode. Call from the change queue. @throws as `Records` */
  async save(reservation: Reservation): Promise<void> {
    const state = this.#recent.get(reservation);
    reservation.hasChangedMode = true;
    await this.#parts.notes.now();
    const isMarked = state === "behind" || state === "settling";
    // A kept value on the disk would be driven despite the mark.
    const hasValue = reservation.record.desired !== null || reservation.keeping > 0;
    if (!isMarked || hasValue) {
      await this.#write([reservation], () => state !== undefined);
    }
    this.#recent.set(reservation, state === undefined ? "saved" : "behind");
    this.#timer.ensure(INTERVAL_MS);
  }

  /** Schedules the write of a record whose mode was found to be outdated at a start. */
  saveLater(reservation: Reservation): void {
    this.#recent.set(reservation, "behind");
    this.#timer.ensure(INTERVAL_MS);
  }

  /** Brings all records up to date. Call from the change queue. */
  async stop(): Promise<void> {
    const marked = this.#marked();
    this.#timer.cancel();
    this.#recent.clear();
    await this.#write(marked, () => false);
  }

  async #catchUp(): Promise<void> {
    try {
      await this.#write(this.#marked(), (reservation) => this.#recent.get(reservation) === "behind");
      for (const [reservation, state] of this.#recent) {
        if (state === "behind") this.#recent.set(reservation, "settling");
        else this.#recent.delete(reservation);
      }
    } finally {
      if (this.#recent.size > 0) this.#timer.ensure(INTERVAL_MS);
    }
  }

  #marked(): readonly Reservation[] {
    return [...this.#recent].flatMap(([each, state]) =>
      state === "saved" || each.phase === "ended" ? [] : each,
    );
  }

  /** `Records` stores the current mode with every change. */
  async #write(
    reservations: readonly Reservation[],
    needsMark: (one: Reservation) => boolean,
  ): Promise<void> {
    if (reservations.length === 0) return;
    const { records, stops } = this.#parts;
    await records.change(reservations, (stored, reservation) => {
      const { stopped: _, ...record } = stored;
      const staysSafe =
        needsMark(reservation) ||
        isLeftToHolder(record) ||
        reservation.pin.isStopped ||
        reservation.pin.needsSafeState ||
        stops.current !== undefined;
      return { ...record, desired: reservation.kept, ...(staysSafe && { stopped: true }) };
    });
  }
}

/**
 * Whether a restart leaves the pin safe until its holder, who is present to renew the lease, writes to it. The initial
 * value of a changed mode is merely the value at the time of the change, and may have been overwritten long ago.
 */
function isLeftToHolder({ keep, ttlMs }: Pick<ReservationRecord, "keep" | "ttlMs">): boolean {
  return !keep && ttlMs !== null;
}
