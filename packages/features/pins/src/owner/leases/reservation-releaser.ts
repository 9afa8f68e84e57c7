import type { ReservationRecord } from "@pi-controller/hardware/schemas";
import type { EndReason } from "../../ledger/ledger.ts";
import type { BaseParts } from "../base-parts.ts";
import { notSaved } from "../records/not-saved.ts";
import { eventDataOf } from "../reporting/events.ts";
import type { Reservation } from "../reservation.ts";
import type { SafeStateController } from "../stopping/safe-state-controller.ts";
import { markedAsEnded } from "./lease-terms.ts";

interface Parts extends Pick<BaseParts, "registry" | "records" | "events" | "logger" | "onUnfinished"> {
  readonly safety: SafeStateController;
}

export interface Ending {
  readonly reservations: readonly Reservation[];
  /** Resolves with those whose pins are not safe. */
  readonly unsafe: Promise<readonly Reservation[]>;
}

/** Ends reservations in three stages: revokes access, makes the pins safe, and updates the disk. */
export class ReservationReleaser {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** When this returns, writes are refused and the safe states are on their way to the driver. */
  begin(reservations: readonly Reservation[], reason: EndReason, by: string): Ending {
    const granted: Reservation[] = [];
    for (const reservation of reservations) {
      // If its removal has to be retried, a queued request must not touch the pin of the holder.
      if (reservation.phase === "waiting") reservation.ownsHardware = false;
      if (reservation.ownsHardware) granted.push(reservation);
      reservation.phase = "ended";
      reservation.end ??= { reason, by };
    }
    return { reservations, unsafe: this.#parts.safety.makeSafe(granted, "ended") };
  }

  /**
   * Call from the change queue. Reservations whose pins are safe are removed from memory and disk. The others keep
   * their pins until they are safe, so that nobody is granted a pin that still drives its last holder's value.
   *
   * @param grant recorded in the same transaction, if all pins are safe
   * @returns the reservations that are not safe
   * @throws as `Records.replace`; the reservations have ended regardless
   */
  async finish(
    { reservations, unsafe }: Ending,
    options: { readonly grant?: ReservationRecord; readonly correlationId?: string } = {},
  ): Promise<readonly Reservation[]> {
    const { registry, records, logger, onUnfinished } = this.#parts;
    const failed = await unsafe;
    const present = reservations.filter((reservation) => registry.get(reservation.id) === reservation);
    const safe = present.filter((reservation) => !failed.includes(reservation));
    const grant = failed.length === 0 ? options.grant : undefined;
    try {
      await records.replace(
        safe.map(({ id }) => id),
        grant,
      );
    } catch (error) {
      onUnfinished();
      await records.markBehind(present);
      throw safe.length === 0
        ? error
        : notSaved(`${safe.map(({ record }) => record.resource).join(", ")} is released`, error);
    }
    for (const reservation of safe) this.#forget(reservation, options.correlationId);
    if (failed.length > 0) {
      onUnfinished();
      await records.change(failed, markedAsEnded).catch((error: unknown) => {
        logger.warn({ error }, "Failed to record the end of a lease whose pin is not yet in its safe state");
      });
    }
    return failed;
  }

  #forget(reservation: Reservation, correlationId: string | undefined): void {
    const { reason, by } = reservation.end ?? { reason: "released", by: "" };
    this.#parts.registry.remove(reservation, reason);
    const data = { ...eventDataOf(reservation), reason, by };
    if (reason === "expired" || reason === "watchdog") {
      this.#parts.logger.info(data, "A reservation has expired");
    }
    this.#parts.events.emit("gpio.reservation.ended", data, correlationId);
  }
}

/** Finishes the releases that the owner began itself, and grants the freed pins. Runs in the change queue. */
export async function finishAll(
  { releaser, onFreed }: Pick<BaseParts, "onFreed"> & { readonly releaser: ReservationReleaser },
  begun: readonly Ending[],
): Promise<void> {
  for (const ending of begun) await releaser.finish(ending);
  await onFreed();
}
