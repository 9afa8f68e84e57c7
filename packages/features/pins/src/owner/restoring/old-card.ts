import { canonicalJson } from "@pi-controller/document";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { DEVICE_HOLDER, type EmergencyStop, type ReservationRecord } from "@pi-controller/hardware/schemas";
import { reservationsCollection, stopsCollection } from "../../collections.ts";
import type { OwnerParts } from "../parts.ts";
import type { Reservation } from "../reservation.ts";
import type { EmergencyStops } from "../stopping/emergency-stops.ts";

/** Reverts state from an old card that the mesh does not confirm. This needs no MAC, because it only switches outputs off. */
export class OldCardRecovery {
  readonly #parts: OwnerParts;
  readonly #emergency: Pick<EmergencyStops, "adopt">;
  /** The stops that were taken over in this run, which a user may have cleared since. */
  readonly #adopted = new Set<string>();
  /** The reservations whose values were dropped, until that is on the disk. */
  readonly #unsaved = new Set<Reservation>();

  constructor(parts: OwnerParts, emergency: Pick<EmergencyStops, "adopt">) {
    this.#parts = parts;
    this.#emergency = emergency;
  }

  /** For a changed card that no other node can vouch for. The person who changed it is present to clear the stop. */
  stopOutputs(): void {
    const since = new Date(this.#parts.trustedNow()).toISOString();
    this.#adopt({
      id: "changed-card",
      cause: "user",
      by: "card check",
      reason: "This card is a copy",
      since,
    });
  }

  /** Takes effect before it returns, and resolves when the drivers have answered. Never rejects. Follow it with `save`. */
  async apply(copy: NewerCopy): Promise<void> {
    const { releaser, onUnfinished, registry, safety, stored } = this.#parts;
    for (const stop of copy.all(stopsCollection)) if (!stored.stops.has(stop.id)) this.#adopt(stop);
    const newer = new Map(copy.all(reservationsCollection).map((record) => [record.id, record]));
    const verdicts = Map.groupBy(registry.all(), (each) =>
      judge(each, stored.reservations.get(each.id)?.record, newer.get(each.id)),
    );
    const ending = releaser.begin(verdicts.get("end") ?? [], "old card", "owner");
    const outdated = verdicts.get("drop value") ?? [];
    for (const reservation of outdated) {
      reservation.record = withoutValue(reservation.record);
      reservation.kept = null;
      this.#unsaved.add(reservation);
    }
    const driven = registry.driven().filter((each) => outdated.includes(each));
    const unsafe = await Promise.all([ending.unsafe, safety.makeSafe(driven, "stopped")]);
    if (unsafe.flat().length > 0) onUnfinished();
  }

  /** Persists the results. Call from the change queue. @throws as `Records` */
  async save(): Promise<void> {
    const { releaser, onFreed, records, registry, stops } = this.#parts;
    const ended = registry.all().filter(({ end }) => end?.reason === "old card");
    await releaser.finish(releaser.begin(ended, "old card", "owner"));
    const unsaved = [...this.#unsaved];
    // A holder may have kept a new value in the meantime.
    await records.change(unsaved, (record, { kept }) => ({ ...withoutValue(record), desired: kept }));
    for (const reservation of unsaved) this.#unsaved.delete(reservation);
    await stops.storeLatched();
    await onFreed();
  }

  #adopt(stop: EmergencyStop): void {
    if (this.#adopted.has(stop.id)) return;
    this.#adopted.add(stop.id);
    this.#emergency.adopt(stop);
  }
}

/** @param card its record at the start of this run. @param newer its record in the newer copy */
function judge(
  { isDriven, phase, record, valueOfMs }: Reservation,
  card: ReservationRecord | undefined,
  newer: ReservationRecord | undefined,
): "keep" | "drop value" | "end" {
  if (card === undefined || phase === "ended") return "keep";
  // A device's pin begins in its safe state, and the device decides the rest.
  if (card.holder.userId === null && card.holder.userName === DEVICE_HOLDER) return "keep";
  const wasHandedOver = card.token !== null && record.token !== card.token;
  if (wasHandedOver || record.desiredAt !== card.desiredAt) return "keep";
  if (newer === undefined || termsOf(newer) !== termsOf(card)) return "end";
  const wasWritten = valueOfMs > 0;
  return isDriven && !wasWritten && startValueOf(newer) !== startValueOf(card) ? "drop value" : "keep";
}

function termsOf({
  desired: _desired,
  desiredAt: _at,
  stopped: _stopped,
  ...terms
}: ReservationRecord): string {
  return canonicalJson(terms);
}

/** The value that a restart drives. */
function startValueOf({ desired, stopped }: ReservationRecord): string {
  return canonicalJson(desired ?? (stopped === true ? "safe" : "initial"));
}

/** Without the mark, a restart would drive the initial value instead. */
function withoutValue(record: ReservationRecord): ReservationRecord {
  return { ...record, desired: null, stopped: true };
}
