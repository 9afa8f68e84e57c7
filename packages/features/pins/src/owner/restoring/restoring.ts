import { isDriven, type ReservationRecord } from "@pi-controller/hardware/schemas";
import { bringUp } from "../granting/bring-up.ts";
import type { Leases } from "../leases/lease-file.ts";
import { type Ending, finishAll } from "../leases/reservation-releaser.ts";
import { endStolen } from "../leases/thefts.ts";
import type { OwnerParts } from "../parts.ts";
import type { Reservation } from "../reservation.ts";
import { asHardwareError } from "../writing/hardware-calls.ts";
import { planRestore, type RestorePlan } from "./restore-plan.ts";

/**
 * Restores the grants on disk: fills the registry and sets up the pins. Expired ones are made safe immediately; their
 * records are removed through the queue, since the disk can be slow after a start.
 *
 * @param beforeDriving awaited before any pin leaves its safe state, if there are outputs to restore
 */
export async function restore(
  parts: OwnerParts,
  records: readonly ReservationRecord[],
  leases: Leases | undefined,
  beforeDriving: () => Promise<void>,
): Promise<void> {
  const plan = findGranted(parts, records, leases);
  for (const each of plan.standing) if (each.hasChangedMode) parts.modes.saveLater(each);
  parts.supervision.discardInherited((id) => parts.registry.get(id)?.ownsHardware !== true);
  const endings = [...endAll(parts, plan.over)];
  if (plan.standing.some((each) => each.isDriven)) {
    const isNewBoot = leases?.bootId !== parts.machineTime.bootId;
    for (const each of plan.standing) each.hasLostContainer = isNewBoot && each.isOfContainer;
    const unattended = plan.standing.filter((each) => isUnattended(parts, each, isNewBoot));
    // A pin that fails is tried again when it is set up.
    await Promise.all([parts.safety.makeSafe(unattended, "stopped"), beforeDriving()]);
    endStolen(parts);
    endings.push(...resumeAfterWait(parts, plan.standing));
  }
  await Promise.all([
    ...endings.map(({ unsafe }) => unsafe),
    ...plan.standing.map((reservation) => bringUpAgain(parts, reservation)),
  ]);
  if (endings.length > 0) parts.enqueue(() => finishAll(parts, endings));
}

/** Whether an output may be floating, or on without a deadline. A program's pin keeps its level while only the peer restarts. */
function isUnattended({ supervision }: OwnerParts, reservation: Reservation, isNewBoot: boolean): boolean {
  const { isOfDevice, ownsHardware, phase, record } = reservation;
  if (phase !== "setting-up" || !ownsHardware || !isDriven(record.mode)) return false;
  return isOfDevice ? !supervision.isInherited(reservation) : isNewBoot;
}

/** Fills the registry without touching the pins. */
export function findGranted(
  parts: OwnerParts,
  records: readonly ReservationRecord[],
  leases: Leases | undefined,
): RestorePlan {
  const { registry, rules, tokens, machineTime, trustedNow } = parts;
  for (const record of records) tokens.observe(record);
  for (const [line, pull] of leases?.offPulls ?? []) registry.offPulls.set(line, pull);
  const now = { bootId: machineTime.bootId, uptimeMs: machineTime.uptimeMs(), wallMs: trustedNow() };
  const plan = planRestore(records, registry.all(), leases, now, rules());
  for (const reservation of plan.standing) registry.add(reservation);
  for (const { reservation } of plan.over) registry.add(reservation);
  return plan;
}

/** Ends the leases that ran out during the wait, and restarts watchdogs, which no holder could feed meanwhile. */
function resumeAfterWait(parts: OwnerParts, standing: readonly Reservation[]): readonly Ending[] {
  const nowMs = parts.machineTime.uptimeMs();
  const granted = standing.filter(({ phase }) => phase === "setting-up");
  for (const reservation of granted) {
    reservation.lastWriteMs = nowMs;
    parts.supervision.update(reservation);
  }
  const expired = granted.filter(({ endsAtMs }) => endsAtMs !== null && endsAtMs <= nowMs);
  return expired.length === 0 ? [] : [parts.releaser.begin(expired, "expired", "owner")];
}

function endAll(parts: OwnerParts, over: RestorePlan["over"]): readonly Ending[] {
  return [...Map.groupBy(over, ({ reason }) => reason)].map(([reason, group]) => {
    const reservations = group.map(({ reservation }) => reservation);
    return parts.releaser.begin(reservations, reason, "owner");
  });
}

/** A hardware failure does not prevent startup; the setup is retried. */
async function bringUpAgain(parts: OwnerParts, reservation: Reservation): Promise<void> {
  if (reservation.phase !== "setting-up") return;
  const { onUnfinished, onError } = parts;
  try {
    if (!(await bringUp(parts, reservation)) && reservation.ownsHardware) onUnfinished();
  } catch (error) {
    reservation.pin.fault ??= asHardwareError(error).message;
    onError(error, `Could not restore ${reservation.record.resource}`);
    onUnfinished();
  }
}
