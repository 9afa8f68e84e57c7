// Carries out a rename that 0.4.0 has left pending. It changes the device's id, which that release has already done in its rules.
import { isOutput } from "../contract/index.ts";
import { tripForHeldOutput } from "../kinds/carried-wishes.ts";
import { checkNameIsFree } from "../local/check-new-device.ts";
import type { EditorComponents, RunningDevices } from "../local/editor-components.ts";
import type { RunningDevice } from "../local/running-device.ts";
import { type DeviceRecord, withFormerPlace, withName } from "../records.ts";

interface Components extends EditorComponents {
  readonly running: RunningDevices;
  readonly releaseUnused: () => Promise<void>;
}

/**
 * An output keeps its pin and its commands. Any other device starts again as a new one would. All that is stored under its id stays.
 *
 * @throws MeshError ALREADY_EXISTS; as `RunningDevice.releaseInterlock` and `Definitions.save`. It then keeps its name
 */
export async function renameOwnDevice(
  components: Components,
  name: string,
  newName: string,
): Promise<DeviceRecord> {
  const { definitions, network, now, protections, running } = components;
  const [before, device] = running.require(name);
  const record = {
    ...withName(before, newName),
    revision: before.revision + 1,
    formerPlaces: withFormerPlace(before, { node: network.self, untilMs: now() }),
  };
  const carriesOn = isOutput(before.settings.kind);
  checkNameIsFree(components, newName, { field: "newName" });
  protections.checkNameIsUnblocked(record);
  await definitions.checkWritable();
  // Its rules start again under the new name, which ends an "off" that overrides them. A pause outlasts that.
  const trip = device.isPaused ? undefined : tripForHeldOutput(device.state, now());
  await device.stop();
  try {
    if (!carriesOn) await device.releaseInterlock();
    await definitions.save(definitions.records.map((other) => (other === before ? record : other)));
  } catch (error) {
    await device.carryOn(before);
    throw error;
  }
  if (trip !== undefined) protections.inherit(record, { rules: [], trip });
  await (carriesOn ? carryOn : startAfresh)(components, device, name, record);
  return record;
}

async function carryOn(
  components: Components,
  device: RunningDevice,
  name: string,
  record: DeviceRecord,
): Promise<void> {
  const { logger, releaseUnused, reservations, running } = components;
  running.rename(name, record.name);
  await reservations.rename(name, record.name).catch(async (error: unknown) => {
    logger.warn({ device: record.name, error }, "A renamed output has to reserve its pin again");
    await releaseUnused();
  });
  await device.carryOn(record);
}

async function startAfresh(
  { releaseUnused, running }: Components,
  device: RunningDevice,
  name: string,
  record: DeviceRecord,
): Promise<void> {
  device.handOverToOtherNode();
  running.remove(name);
  await releaseUnused();
  running.retire(name, device);
  await running.add(record).start("off");
}
