import type { FencingToken, ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import { type CallOrigin, demand, type Requester } from "@pi-controller/procedures";
import { MeshError, type Verb } from "@pi-controller/schema";
import type { MachineTime } from "../components.ts";
import type { Registry } from "../registry.ts";
import type { Reservation } from "../reservation.ts";

/**
 * Checks whether the requester may use a reservation now. It runs before every driver call with no await in between, so
 * an accepted call reaches the hardware before anything that ends the lease.
 *
 * @param nowMs on the machine's monotonic clock
 * @returns the reservation, or an error: NOT_FOUND, PERMISSION_DENIED, ABORTED, UNAVAILABLE
 */
export function guarded(
  registry: Registry,
  id: ReservationId,
  token: FencingToken,
  requester: Requester,
  nowMs: number,
): Reservation | MeshError {
  const reservation = registry.get(id);
  if (reservation === undefined) return absent(registry, id);
  const { record, phase, endsAtMs } = reservation;
  const refusal = requester.refusal({
    verb: "update",
    resource: "gpio",
    namespace: record.namespace,
    name: id,
  });
  if (refusal !== undefined) return new MeshError("PERMISSION_DENIED", refusal);
  if (record.token !== token) return staleToken(reservation);
  if (!isHolder(reservation, requester)) return notHolder(reservation);
  if (phase === "ended" || (endsAtMs !== null && nowMs >= endsAtMs) || isStarved(reservation, nowMs)) {
    return leaseExpired(reservation);
  }
  if (phase === "held") return reservation;
  return new MeshError(
    "UNAVAILABLE",
    `${record.resource} is not ready: ${reservation.pin.fault ?? "still being set up"}`,
  );
}

/** Like `guarded`, but throws the error. */
export function demandHeld(
  { registry, machineTime }: { readonly registry: Registry; readonly machineTime: MachineTime },
  id: ReservationId,
  token: FencingToken,
  { requester }: CallOrigin,
): Reservation {
  const found = guarded(registry, id, token, requester, machineTime.uptimeMs());
  if (found instanceof MeshError) throw found;
  return found;
}

/**
 * Finds a granted reservation whose pin the requester may read. That needs no token.
 *
 * @throws MeshError NOT_FOUND, PERMISSION_DENIED, ABORTED
 */
export function demandReadable(registry: Registry, id: ReservationId, requester: Requester): Reservation {
  const reservation = registry.get(id);
  if (reservation === undefined) throw absent(registry, id);
  const { phase, record } = reservation;
  demandRight(requester, "get", record.namespace, id);
  if (phase === "waiting") throw staleToken(reservation);
  if (phase === "ended") throw leaseExpired(reservation);
  return reservation;
}

export function leaseExpired({ record }: Reservation): MeshError {
  return new MeshError("ABORTED", `The lease of ${record.resource} has expired`, { reason: "LEASE_ENDED" });
}

/** Whether the watchdog has expired. */
function isStarved({ record, lastWriteMs }: Reservation, nowMs: number): boolean {
  return record.watchdogMs !== null && nowMs >= lastWriteMs + record.watchdogMs;
}

/** Compares by id if the user has one, because names can be reused. */
export function isHolder(
  { record: { holder } }: { readonly record: Pick<ReservationRecord, "holder"> },
  { userId, userName }: Requester,
): boolean {
  return holder.userId === null ? holder.userName === userName : holder.userId === userId;
}

/**
 * @param name the reservation id, for rules with `names`; undefined for a new reservation
 * @throws MeshError PERMISSION_DENIED
 */
export function demandRight(requester: Requester, verb: Verb, namespace: string, name?: ReservationId): void {
  const access = { verb, resource: "gpio", namespace } as const;
  demand(requester, name === undefined ? access : { ...access, name });
}

/** The error for an unknown or ended reservation. */
function absent(registry: Registry, id: ReservationId): MeshError {
  const reason = registry.endOf(id);
  return reason === undefined
    ? new MeshError("NOT_FOUND", `Reservation ${id} not found`)
    : new MeshError("ABORTED", `The reservation ${id} has ended: ${reason}`, { reason: "LEASE_ENDED" });
}

/** The error for a write whose token is not the current one. */
export function staleToken({ record }: Reservation): MeshError {
  return new MeshError(
    "ABORTED",
    record.token === null
      ? `The reservation of ${record.resource} is still in the queue and has no token yet`
      : `This token for ${record.resource} is not valid any more: the reservation has a new one`,
    { reason: "STALE_TOKEN" },
  );
}

/** The error for operations that only the holder may perform. */
export function notHolder({ record }: Reservation): MeshError {
  return new MeshError("PERMISSION_DENIED", `${record.resource} is reserved by ${record.holder.userName}`, {
    reason: "PIN_RESERVED",
  });
}
