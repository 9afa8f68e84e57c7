import { canonicalJson } from "@pi-controller/document";
import {
  DEVICE_HOLDER,
  isDriven,
  overlayAt,
  type ReservationRecord,
  SCRIPT_PURPOSE,
} from "@pi-controller/hardware/schemas";
import { type CallOrigin, keyReused, requestKeyOf } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { decide } from "../../ledger/decide.ts";
import { settleMode } from "../../ledger/settle-mode.ts";
import { keepOf, validateRequest } from "../../ledger/validation.ts";
import { nextInLine } from "../../ledger/waiting-line.ts";
import { gpioOf, unusable } from "../../resources/resource-text.ts";
import { uptimeEndIn } from "../leases/lease-terms.ts";
import type { OwnerParts } from "../parts.ts";
import { eventDataOf } from "../reporting/events.ts";
import { Reservation } from "../reservation.ts";
import { asHardwareError } from "../writing/hardware-calls.ts";
import { bringUp } from "./bring-up.ts";
import type { OwnRequest } from "./own-request.ts";

/**
 * Implements `PinOwner.reserve` for an authorised caller. Runs in the change queue.
 *
 * @param haltsBefore `ActiveStops.halts` when the request arrived
 */
export async function reserve(
  parts: OwnerParts,
  request: OwnRequest,
  context: CallOrigin,
  haltsBefore: number,
): Promise<Reservation> {
  const { registry, stops, limits, machineTime, tokens, trustedNow } = parts;
  const rules = parts.rules();
  validateRequest(request);
  const resource = rules.canonical(request.resource);
  const repeated = earlierGrant(parts, { ...request, resource }, context);
  if (repeated !== undefined) return repeated;
  await requireNoOverlay(parts, { ...request, resource }, context);
  await tokens.prepare();
  const mode = settleMode(registry, rules, resource, request.mode);
  const claims = rules.claims(resource, mode);
  const refusal = isDriven(mode) ? stops.refusal() : undefined;
  const record = waitingRecord(parts, { ...request, resource, mode }, context);
  if (refusal !== undefined) {
    stops.noteRefused(record);
    throw refusal;
  }
  const { preempt, waitMs } = request;
  const at = { uptimeMs: machineTime.uptimeMs(), wallMs: trustedNow() };
  const decision = decide(registry, { record, claims, preempt, mayWait: waitMs > 0 }, limits, at);
  if (decision.kind === "refuse") throw decision.error;
  const reservation = new Reservation(record, claims, "waiting");
  reservation.haltsBefore = haltsBefore;
  if (decision.kind === "wait") await putInLine(parts, reservation, waitMs, context);
  else await takeFrom(parts, decision.preempted, reservation, context);
  return reservation;
}

/** Devices and their scripts are checked when they are saved, so that those from before an overlay keep their pins. */
async function requireNoOverlay(
  { overlays }: OwnerParts,
  { isLent, purpose, resource }: OwnRequest,
  { requester: { userId, userName } }: CallOrigin,
): Promise<void> {
  const isForDevice = isLent
    ? purpose.startsWith(SCRIPT_PURPOSE)
    : userId === null && userName === DEVICE_HOLDER;
  if (isForDevice || overlays === undefined) return;
  const overlay = overlayAt(await overlays(), gpioOf(resource));
  if (overlay !== undefined)
    throw unusable(
      `${resource} is used for ${overlay.source}. To use it as a pin, remove that line and restart`,
    );
}

/** Grants freed resources to queued requests. Runs in the change queue. */
export async function grantNext(parts: OwnerParts): Promise<void> {
  const { registry, limits, stops } = parts;
  await dismissGone(parts);
  const due = nextInLine(registry, limits);
  for (const waiting of registry.waitingOutputs()) {
    waiting.isHeldUpByStop =
      due.includes(waiting.id) && (waiting.isHeldUpByStop || stops.current !== undefined);
  }
  for (const id of due) {
    const reservation = registry.get(id);
    if (reservation?.phase !== "waiting") continue;
    if (isDriven(reservation.record.mode) && stops.refusal() !== undefined) continue;
    await grantWaiting(parts, reservation);
  }
}

/** Drops the queued requests of users who can no longer log in, so that they block nobody. */
async function dismissGone(parts: OwnerParts): Promise<void> {
  const { registry, releaser, knowsUser } = parts;
  const gone = registry
    .all()
    .filter(
      ({ phase, record: { holder } }) =>
        phase === "waiting" && holder.userId !== null && knowsUser(holder.userName)?.userId !== holder.userId,
    );
  if (gone.length === 0) return;
  await releaser.finish(releaser.begin(gone, "gave up waiting", "owner"));
}

async function putInLine(
  parts: OwnerParts,
  reservation: Reservation,
  waitMs: number,
  { correlationId }: CallOrigin,
): Promise<void> {
  const { registry, records, machineTime, events, notes } = parts;
  await records.replace([], reservation.record);
  reservation.endsAtMs = machineTime.uptimeMs() + waitMs;
  registry.add(reservation);
  markIfStopped(parts, reservation);
  events.emit("gpio.reservation.waiting", eventDataOf(reservation), correlationId);
  notes.soon();
}

async function takeFrom(
  parts: OwnerParts,
  preempted: readonly string[],
  reservation: Reservation,
  context: CallOrigin,
): Promise<void> {
  const { registry, records, releaser, events, notes } = parts;
  const { correlationId, requester } = context;
  const leaving = preempted.flatMap((id) => registry.get(id) ?? []);
  const record = grantedRecord(parts, reservation);
  if (leaving.length > 0) {
    const ending = releaser.begin(leaving, "preempted", requester.userName);
    const unsafe = await releaser.finish(ending, { grant: record, correlationId });
    if (unsafe.length > 0) {
      const { resource } = reservation.record;
      throw new MeshError("UNAVAILABLE", `${resource} was taken from its holder, but is not safe yet`);
    }
  } else {
    await records.replace([], record);
  }
  beginLease(parts, reservation, record);
  try {
    const isUp = await bringUp(parts, reservation);
    const refusal = parts.stops.refusal();
    if (!isUp) throw refusal ?? new MeshError("UNAVAILABLE", `Could not set up ${record.resource}`);
  } catch (error) {
    await takeBack(parts, reservation, error);
    // Otherwise requests queued behind the preempted holder would wait until the next release.
    if (leaving.length > 0) await grantNext(parts);
    throw asHardwareError(error);
  }
  events.emit("gpio.reservation.granted", eventDataOf(reservation), correlationId);
  notes.soon();
}

/** Starts the lease, once the record is on disk. */
function beginLease(parts: OwnerParts, reservation: Reservation, record: ReservationRecord): void {
  const { registry, machineTime } = parts;
  const nowMs = machineTime.uptimeMs();
  reservation.record = record;
  reservation.phase = "setting-up";
  reservation.endsAtMs = record.ttlMs === null ? null : nowMs + record.ttlMs;
  reservation.lastWriteMs = nowMs;
  registry.add(reservation);
  markIfStopped(parts, reservation);
}

/** Whether the request is for a driven pin, and outputs have been stopped or paused since it arrived. */
function wasStopped({ stops }: OwnerParts, { haltsBefore, record }: Reservation): boolean {
  return isDriven(record.mode) && stops.halts !== haltsBefore;
}

/** Covers a stop that came while the record was being written, so that a restart does not drive the pin either. */
function markIfStopped(parts: OwnerParts, reservation: Reservation): void {
  if (reservation.record.stopped || !wasStopped(parts, reservation)) return;
  parts.records
    .change([reservation], (record) => ({ ...record, stopped: true }))
    .catch((error: unknown) => parts.onError(error, "Could not record that a new reservation was stopped"));
}

/** Rolls back an unacknowledged grant whose pin cannot be set up. */
async function takeBack(parts: OwnerParts, reservation: Reservation, cause: unknown): Promise<void> {
  const { safety, registry, records, onUnfinished, onError } = parts;
  reservation.phase = "ended";
  reservation.end = { reason: "not restored", by: reservation.record.holder.userName };
  const unsafe = await safety.makeSafe([reservation], "ended");
  onError(cause, `Could not set up ${reservation.record.resource}`);
  // A driver that refused has changed nothing; after a driver failure, the pin's state is unknown.
  // An expander is the exception, since its driver turns a line that has failed into an input.
  const mayDrive =
    unsafe.length > 0 && !reservation.isOnExpander && asHardwareError(cause).code === "UNAVAILABLE";
  if (mayDrive) {
    onUnfinished();
    return;
  }
  try {
    await records.replace([reservation.id]);
    registry.forget(reservation);
  } catch (error) {
    onError(error, "Failed to roll back a grant whose pin could not be set up");
    onUnfinished();
  }
}

async function grantWaiting(parts: OwnerParts, reservation: Reservation): Promise<void> {
  const { records, events, notes, tokens, onUnfinished, onError } = parts;
  let record: ReservationRecord;
  try {
    await tokens.prepare();
    record = grantedRecord(parts, reservation);
    await records.replace([], record);
  } catch (error) {
    onError(error, "Failed to grant a pin to the next request in the queue");
    onUnfinished();
    return;
  }
  // The request was withdrawn during the disk write. The code that ended it removes the record.
  if (reservation.phase === "ended") return;
  beginLease(parts, reservation, record);
  try {
    if (!(await bringUp(parts, reservation))) onUnfinished();
  } catch (error) {
    // The grant remains, with a fault, and the setup is retried.
    onError(error, `Could not set up ${record.resource}`);
    onUnfinished();
  }
  events.emit("gpio.reservation.granted", eventDataOf(reservation), undefined);
  notes.soon();
}

function grantedRecord(parts: OwnerParts, reservation: Reservation): ReservationRecord {
  const { record } = reservation;
  const { tokens, machineTime, trustedNow } = parts;
  const nowMs = trustedNow();
  const { uptimeEnd: _, ...asked } = record;
  return {
    ...asked,
    state: "granted",
    token: tokens.next(),
    grantedAt: new Date(nowMs).toISOString(),
    waitsUntil: null,
    expiresAt: record.ttlMs === null ? null : new Date(nowMs + record.ttlMs).toISOString(),
    ...uptimeEndIn(record.ttlMs, machineTime),
    ...(wasStopped(parts, reservation) && { stopped: true }),
  };
}

function waitingRecord(parts: OwnerParts, request: OwnRequest, context: CallOrigin): ReservationRecord {
  const { newId, machineTime, trustedNow } = parts;
  const { endsAtReboot = false, waitMs, preempt: _, ...terms } = request;
  const nowMs = trustedNow();
  const { credentialId, userName, userId } = context.requester;
  return {
    ...terms,
    id: newId(),
    keep: keepOf(request),
    holder: { userName, userId },
    // A job's pins end with its run, whichever credential has signed it.
    ...(credentialId !== undefined && userId !== null && !endsAtReboot && { credentialId }),
    state: "waiting",
    token: null,
    requestedAt: new Date(nowMs).toISOString(),
    grantedAt: null,
    waitsUntil: new Date(nowMs + waitMs).toISOString(),
    ...uptimeEndIn(waitMs, machineTime),
    ...(endsAtReboot && { onlyInBoot: machineTime.bootId }),
    expiresAt: null,
    desired: null,
    requestKey: requestKeyOf(context),
  };
}

/**
 * Finds the grant that the same request got before a restart.
 *
 * @throws MeshError INVALID_ARGUMENT if the key was used for another request
 */
function earlierGrant(parts: OwnerParts, request: OwnRequest, context: CallOrigin): Reservation | undefined {
  const key = requestKeyOf(context);
  const found = key === null ? undefined : parts.registry.findRequest(key);
  if (found === undefined) return undefined;
  if (!isOf(found.record, request)) throw keyReused();
  return found;
}

/** Whether the record resulted from this request. */
function isOf(record: ReservationRecord, request: OwnRequest): boolean {
  const { waitMs: _, preempt: __, mode, keep: _keep, endsAtReboot: _endsAtReboot, ...terms } = request;
  const same = Object.entries(terms).every(
    ([name, value]) =>
      canonicalJson(value ?? null) === canonicalJson(record[name as keyof typeof terms] ?? null),
  );
  const recorded = record.mode;
  const isSettled = mode.kind === "pwm" && recorded.kind === "pwm" && mode.method === "auto";
  const asRecorded = isSettled ? { ...mode, method: recorded.method } : mode;
  if (request.safeTransaction === undefined && record.safeTransaction !== undefined) return false;
  return same && keepOf(request) === record.keep && canonicalJson(asRecorded) === canonicalJson(recorded);
}
