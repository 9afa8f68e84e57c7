import { type Amendment, type GpioValue, isInverted } from "@pi-controller/hardware/schemas";
import type { CallOrigin } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { carriedOver, decideAmendment } from "../../ledger/decide-amendment.ts";
import type { ClaimedMode } from "../../ledger/decide-mode.ts";
import { uptimeEndIn } from "../leases/lease-terms.ts";
import type { OwnerParts } from "../parts.ts";
import type { AmendmentRequest } from "../pin-owner.ts";
import type { Reservation } from "../reservation.ts";
import { demandHeld, leaseExpired } from "../writing/guard.ts";
import { asHardwareError } from "../writing/hardware-calls.ts";
import { goBack, stateOf } from "./mode-change.ts";

/**
 * Implements `PinOwner.amend` in the change queue. The wire has the same level in the old and the new record, so a kill at any
 * step changes nothing there.
 *
 * @param haltsBefore `ActiveStops.halts` when the request arrived
 */
export async function amend(
  parts: OwnerParts,
  { amendment, id, token }: AmendmentRequest,
  context: CallOrigin,
  haltsBefore: number,
): Promise<Reservation> {
  const { changes, limits, machineTime, notes, registry, stops, supervision } = parts;
  const reservation = demandHeld(parts, id, token, context);
  const { record, pin } = reservation;
  const next = decideAmendment({ ledger: registry, rules: parts.rules(), limits }, reservation, amendment);
  demandSteady(parts, reservation, haltsBefore);
  if (next.mode === record.mode) await save(parts, reservation, amendment);
  else await reconfigure(parts, reservation, { next, amendment, haltsBefore });
  registry.noteOffPull(reservation);
  if (reservation.phase === "ended") throw leaseExpired(reservation);
  // Only a success feeds the watchdog, because the controller repeats a refused amendment without its user.
  const nowMs = machineTime.uptimeMs();
  reservation.lastWriteMs = nowMs;
  reservation.ttlMs = amendment.ttlMs;
  reservation.endsAtMs = amendment.ttlMs === null ? null : nowMs + amendment.ttlMs;
  supervision.watch(reservation);
  if (pin.isStopped) supervision.onSafe(reservation, "stopped");
  else if (reservation.isDriven && isInverted(next.mode) !== isInverted(record.mode))
    changes.driven(reservation, "write");
  await notes.now();
  // Somebody may be waiting for a PWM channel, or for power.
  if (stops.current === undefined) parts.enqueue(parts.onFreed);
  return reservation;
}

/** A stop or the guard may be putting the pin into its safe state, which must not change meanwhile. */
function demandSteady({ stops, supervision }: OwnerParts, reservation: Reservation, halts: number): void {
  if (reservation.phase === "ended") throw leaseExpired(reservation);
  if (reservation.record.mode.kind === "input") return;
  const refusal = stops.refusal(halts) ?? supervision.refusal(reservation);
  if (refusal !== undefined) throw refusal;
  if (reservation.pin.needsSafeState)
    throw new MeshError("UNAVAILABLE", `${reservation.record.resource} is not in its safe state yet`);
}

interface Change {
  readonly next: ClaimedMode;
  readonly amendment: Amendment;
  readonly haltsBefore: number;
}

/** The hardware comes first, so that settings which it refuses never reach the disk. */
async function reconfigure(
  parts: OwnerParts,
  reservation: Reservation,
  { amendment, haltsBefore, next }: Change,
): Promise<void> {
  const { pins, stops } = parts;
  reservation.isChangingMode = true;
  try {
    // Drivers answer in order, so the level of every earlier write is known after this.
    await pins.look([reservation]).catch((error: unknown) => Promise.reject(asHardwareError(error)));
    demandSteady(parts, reservation, haltsBefore);
    const before = stateOf(reservation, stops.halts);
    const carry = (value: GpioValue | null) => value && carriedOver(value, before.mode, next.mode);
    try {
      await pins.prepareFor(reservation, next.mode);
      // Nothing is awaited between this check and the driver call, so no stop or expiry can intervene.
      demandSteady(parts, reservation, haltsBefore);
      reservation.setMode(next, carry(before.kept));
      // A pin that an emergency stop has left safe is configured by its next write.
      if (!before.wasStopped) await pins.setUp(reservation, carry(before.value ?? before.kept));
      await save(parts, reservation, amendment);
    } catch (error) {
      await goBack(parts, reservation, before);
      throw error;
    }
  } finally {
    reservation.isChangingMode = false;
  }
}

async function save(
  { machineTime, records, trustedNow }: OwnerParts,
  reservation: Reservation,
  { onExpire, powerMilliwatts, safeTransaction, ttlMs, watchdogMs }: Amendment,
): Promise<void> {
  await records.change([reservation], (stored) => {
    const { safeTransaction: _, uptimeEnd: __, ...record } = stored;
    return {
      ...record,
      onExpire,
      powerMilliwatts,
      ttlMs,
      watchdogMs,
      ...(safeTransaction && { safeTransaction }),
      desired: reservation.kept,
      expiresAt: ttlMs === null ? null : new Date(trustedNow() + ttlMs).toISOString(),
      ...uptimeEndIn(ttlMs, machineTime),
    };
  });
}
