import type { FencingToken, ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import { type CallOrigin, demand, requestKeyOf } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { Renewal, Renewed, Transfer } from "../../contract/schemas/reservations.ts";
import type { OwnerParts } from "../parts.ts";
import type { NewName, OwnTransfer, ReleaseOptions } from "../pin-owner.ts";
import { clusterField, eventDataOf } from "../reporting/events.ts";
import type { Reservation } from "../reservation.ts";
import {
  demandHeld,
  demandReadable,
  demandRight,
  isHolder,
  leaseExpired,
  notHolder,
  staleToken,
} from "../writing/guard.ts";
import { uptimeEndIn } from "./lease-terms.ts";
import type { Ending } from "./reservation-releaser.ts";

// A holder's operations on a lease: renew, transfer, rename and release.

/** Implements `PinOwner.renew`. When it resolves, the renewal is in the lease file only: no document write, no sync. */
export async function renew(
  parts: OwnerParts,
  id: ReservationId,
  { token, ttlMs }: Renewal,
  context: CallOrigin,
): Promise<Renewed> {
  const reservation = demandHeld(parts, id, token, context);
  if (reservation.endsAtMs === null || reservation.ttlMs === null) {
    if (ttlMs === undefined) return { id, token, remainingMs: null };
    const message = "must be left out: this reservation has no lease";
    throw fieldError("Invalid renewal: ttlMs", "ttlMs", message);
  }
  reservation.ttlMs = ttlMs ?? reservation.ttlMs;
  reservation.endsAtMs = parts.machineTime.uptimeMs() + reservation.ttlMs;
  await parts.notes.now();
  return { id, token, remainingMs: reservation.ttlMs };
}

/** Implements `PinOwner.transfer` in the change queue. The lease restarts for the new holder. */
export async function transfer(
  parts: OwnerParts,
  id: ReservationId,
  transfer: OwnTransfer,
  context: CallOrigin,
): Promise<Reservation> {
  const { records, tokens, machineTime, trustedNow, events, notes } = parts;
  const requestKey = requestKeyOf(context);
  const repeated = earlierTransfer(parts, id, transfer, requestKey);
  if (repeated !== undefined) return repeated;
  await tokens.prepare();
  const reservation = (transfer.force === true ? demandRevocable : demandHeld)(
    parts,
    id,
    transfer.token,
    context,
  );
  const holder = holderNamed(parts, transfer.to);
  const from = reservation.record.holder.userName;
  const token = tokens.next();
  const nowMs = trustedNow();
  const { ttlMs } = reservation;
  // Otherwise the thief of a login could keep a pin by transferring it to the same user.
  const isToSelf = transfer.force !== true && holder.userId === reservation.record.holder.userId;
  await records.change([reservation], (record) => ({
    ...(isToSelf ? record : withoutCredential(record)),
    holder,
    token,
    purpose: transfer.purpose ?? record.purpose,
    grantedAt: new Date(nowMs).toISOString(),
    ttlMs,
    expiresAt: ttlMs === null ? null : new Date(nowMs + ttlMs).toISOString(),
    ...uptimeEndIn(ttlMs, machineTime),
    requestKey,
  }));
  if (reservation.phase === "ended") throw leaseExpired(reservation);
  const uptimeMs = machineTime.uptimeMs();
  reservation.endsAtMs = ttlMs === null ? null : uptimeMs + ttlMs;
  reservation.lastWriteMs = uptimeMs;
  events.emit(
    "gpio.reservation.transferred",
    { ...clusterField(from), ...eventDataOf(reservation), from },
    context.correlationId,
  );
  await notes.now();
  return reservation;
}

function withoutCredential(record: ReservationRecord): ReservationRecord {
  const { credentialId: _, ...rest } = record;
  return rest;
}

/** Only a user's reservation can be taken, because a device or cluster would go on without its pin. */
function demandRevocable(
  { registry }: OwnerParts,
  id: ReservationId,
  token: FencingToken,
  { requester }: CallOrigin,
): Reservation {
  const reservation = demandReadable(registry, id, requester);
  const { record } = reservation;
  demandRight(requester, "revoke", record.namespace, id);
  if (record.token !== token) throw staleToken(reservation);
  if (record.holder.userId === null) throw notHolder(reservation);
  return reservation;
}

/** Detects a repeat of a transfer that was requested before a restart. */
function earlierTransfer(
  parts: OwnerParts,
  id: ReservationId,
  { to }: Transfer,
  requestKey: string | null,
): Reservation | undefined {
  const found = parts.registry.get(id);
  if (requestKey === null || found === undefined || found.phase === "ended") return undefined;
  const { record } = found;
  return record.requestKey === requestKey && record.holder.userName === to ? found : undefined;
}

function holderNamed(parts: OwnerParts, userName: string): ReservationRecord["holder"] {
  const user = parts.knowsUser(userName);
  if (user !== undefined) return { userName, userId: user.userId };
  throw fieldError("Invalid transfer: to", "to", "must be the name of an existing user");
}

/** Implements `PinOwner.rename` in the change queue. */
export async function rename(
  parts: OwnerParts,
  id: ReservationId,
  { name, token }: NewName,
  context: CallOrigin,
): Promise<void> {
  await parts.records.change([demandHeld(parts, id, token, context)], (record) => ({ ...record, name }));
}

/** The pin of a device that has not started yet is treated as blocked. */
const LIFT_ALL_BLOCKS = { verb: "update", resource: "device-blocks" } as const;

/** Implements `PinOwner.release`. A held pin goes safe at once, as at the end of its lease, however long the change queue is. */
export async function release(
  parts: OwnerParts,
  id: ReservationId,
  options: ReleaseOptions,
  context: CallOrigin,
): Promise<void> {
  const begin = () => beginRelease(parts, id, options, context);
  if (parts.registry.get(id)?.phase !== "held")
    return parts.queue.run(() => finishRelease(parts, begin(), context));
  const ending = begin();
  return parts.queue.always(() => finishRelease(parts, ending, context));
}

/** @returns undefined if the reservation is gone */
function beginRelease(
  { registry, releaser, logger, safety, supervision }: OwnerParts,
  id: ReservationId,
  options: ReleaseOptions,
  { requester }: CallOrigin,
): Ending | undefined {
  const reservation = registry.get(id);
  if (reservation === undefined) return undefined;
  const { name, namespace, resource } = reservation.record;
  demandRight(requester, options.force ? "revoke" : "delete", namespace, id);
  // Whoever reserves the pin next can drive it regardless of the device's blocks, trip and interlock.
  if (options.force && reservation.isOfDevice)
    for (const access of supervision.rightsToTake(name ?? null) ?? [LIFT_ALL_BLOCKS])
      demand(requester, access);
  if (!options.force) {
    const refusal = refusalOf(reservation, options.token, requester);
    if (refusal !== undefined) throw refusal;
  }
  if (options.force && safety.mayGiveUp(reservation)) {
    reservation.ownsHardware = false;
    logger.warn({ reservation: id, resource, by: requester.userName }, "Gave up sending a safe transaction");
  }
  const reason = options.force ? "forced" : "released";
  return releaser.begin([reservation], reason, requester.userName);
}

async function finishRelease(
  { releaser, onFreed }: OwnerParts,
  ending: Ending | undefined,
  { correlationId }: CallOrigin,
): Promise<void> {
  if (ending === undefined) return;
  const [unsafe] = await releaser.finish(ending, { correlationId });
  await onFreed();
  if (unsafe === undefined) return;
  const problem = unsafe.pin.fault ?? "the hardware has a fault";
  throw new MeshError(
    "UNAVAILABLE",
    `${unsafe.record.resource} is released, but not in its safe state yet: ${problem}. The node keeps trying`,
  );
}

/** A queued request has no token yet, and needs none to leave the queue. */
function refusalOf(
  reservation: Reservation,
  token: FencingToken | undefined,
  requester: CallOrigin["requester"],
): MeshError | undefined {
  if (reservation.record.state === "granted") {
    if (token === undefined) {
      return fieldError("Invalid release: token", "token", "must be the token of the reservation");
    }
    if (token !== reservation.record.token) return staleToken(reservation);
  }
  return isHolder(reservation, requester) ? undefined : notHolder(reservation);
}
