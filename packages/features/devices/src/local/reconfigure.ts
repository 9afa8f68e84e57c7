// Gives a running device new settings.
import { isDeepStrictEqual } from "node:util";
import { sourceOf } from "../kinds/sensor.ts";
import type { DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";
import type { Edit } from "./edit.ts";
import { partsOf } from "./plan.ts";
import type { Reservations } from "./reservations.ts";
import type { RunningDevice } from "./running-device.ts";
import type { SavedStates } from "./saved-states.ts";

interface Components extends Pick<DevicesPorts, "sensors"> {
  readonly reservations: Pick<Reservations, "holdAll">;
  readonly saved: Pick<SavedStates, "get" | "saveNow" | "set">;
  readonly shutdown: AbortSignal;
  /** Stores the new record. */
  readonly replace: (record: DeviceRecord) => Promise<void>;
  /** Releases the reservations that no stored record needs. */
  readonly releaseUnused: () => Promise<void>;
}

export interface Reconfiguration {
  readonly device: RunningDevice;
  readonly before: DeviceRecord;
  readonly record: DeviceRecord;
  readonly edit: Edit;
}

/** @throws MeshError as `devices.update`; the device then runs with its old settings */
export function reconfigure(components: Components, change: Reconfiguration): Promise<void> {
  return keepingDriver(components, change, () => rewire(components, change));
}

/** Whether the device can run undisturbed until its new record is stored, and no other device depends on the difference. */
export function isMinor({ edit, record: { settings } }: Reconfiguration): boolean {
  const involvesOthers = (settings.formula ?? settings.sensor ?? settings.interlock) !== undefined;
  return edit.keepsOutput && !edit.changesMeaning && !involvesOthers;
}

/** Like `reconfigure`, for a minor change whose record is already stored. */
export function restartWith(
  components: Pick<Components, "saved" | "sensors" | "shutdown">,
  change: Reconfiguration,
): Promise<void> {
  return keepingDriver(components, change, async () => {
    await change.device.stop();
    await startAgain(components.saved, change);
  });
}

/** Keeps an unchanged sensor open during `work`, because removing its overlay would interrupt other sensors. */
async function keepingDriver(
  { sensors, shutdown }: Pick<Components, "sensors" | "shutdown">,
  { before, record }: Reconfiguration,
  work: () => Promise<void>,
): Promise<void> {
  const [old, source] = [before, record].map(({ settings }) =>
    settings.kind === "sensor" && settings.chip !== undefined ? sourceOf(settings) : undefined,
  );
  if (source === undefined || !isDeepStrictEqual(source, old)) return work();
  const sensor = await sensors.open(source);
  try {
    await work();
  } finally {
    // A shutdown must not wait for the root helper.
    if (!shutdown.aborted) await sensor.close();
  }
}

async function rewire(
  { releaseUnused, replace, reservations, saved }: Components,
  { before, device, edit, record }: Reconfiguration,
): Promise<void> {
  // Wiring on another pin is tried first, so that a refusal leaves the device undisturbed.
  const sharesPin = partsOf(before).some((old) =>
    partsOf(record).some(({ resource }) => resource === old.resource),
  );
  const needsPinBack = sharesPin && !edit.isSameWiring;
  const isInterlocked = partsOf(before).some(({ settings }) => settings.interlock !== undefined);
  let isStopped = false;
  const stop = () => {
    isStopped = true;
    return device.stop();
  };
  let isOff = false;
  const giveUpPin = async () => {
    isOff = true;
    await stop();
    await device.releaseInterlock();
  };
  try {
    if (needsPinBack) await giveUpPin();
    await reservations.holdAll(record.name, record);
    if (!sharesPin && isInterlocked) await giveUpPin();
    if (edit.changesMeaning) {
      // Stop before the new settings are visible, or observers would mistake the last values for new ones.
      await stop();
      device.forgetState();
    }
    await replace(record);
  } catch (error) {
    await releaseUnused();
    if (isStopped && edit.changesMeaning) device.forgetState();
    if (isStopped) await device.start(isOff ? "off" : "keep");
    throw error;
  }
  await stop();
  await releaseUnused();
  await startAgain(saved, { before, device, edit, record });
}

async function startAgain(
  saved: Components["saved"],
  { before, device, edit, record }: Reconfiguration,
): Promise<void> {
  // Saving new settings ends the hold after an old card, as when the newer ones are restored.
  const { inputUnits: _inputUnits, isHeld: _isHeld, notations: _notations, ...others } = saved.get(record.id);
  // Setting a meter does not undo what it has counted today.
  const meter = record.settings.kind === before.settings.kind ? others.meter : undefined;
  saved.set(record.id, { ...(!edit.dropsSavedState && others), meter, trip: others.trip });
  await device.start(edit.keepsOutput ? "keep" : "off", record);
  // A counter's new total must not be undone by a power cut.
  await saved.saveNow();
}
