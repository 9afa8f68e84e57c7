import type { DeviceState, DeviceTrip } from "@pi-controller/device-model";
import { type Device, isHazardousClass } from "../contract/index.ts";
import type { DeviceRecord, StoredProtection } from "../records.ts";

/** Whether an output stays off after its longest time on, until a person resets it. */
export function tripsAtLimit({
  settings,
  tripsByDefault,
}: Pick<Device, "settings" | "tripsByDefault">): boolean {
  if (settings.maxOnSeconds === undefined) return false;
  if (settings.afterMaxOn !== undefined) return settings.afterMaxOn === "trip";
  return tripsByDefault === true && isHazardousClass(settings.class);
}

/** Whether a release without blocks and trips must not run the device. */
export function isProtected(record: DeviceRecord, protection: StoredProtection | undefined): boolean {
  return protection !== undefined || tripsAtLimit(record) || record.settings.riseWithinSeconds !== undefined;
}

/**
 * A pause or an overriding "off" does not outlast a move or a rename, and rules would then switch the output on.
 *
 * @returns the trip that keeps such an output off instead; undefined for any other device
 */
export function tripForHeldOutput({ isKeptOff }: DeviceState, nowMs: number): DeviceTrip | undefined {
  if (isKeptOff !== true) return undefined;
  const text = "tripped because it was being kept off when it was moved or renamed";
  return { cause: "kept-off", text, since: new Date(nowMs).toISOString() };
}
