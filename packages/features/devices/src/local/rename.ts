// Gives a running device a new name.
import { isSetByRule, lastingCommandOf, tripForHeldOutput } from "../kinds/carried-wishes.ts";
import { type DeviceRecord, withFormerPlace } from "../records.ts";
import { checkNameIsFree } from "./check-new-device.ts";
import type { EditorComponents, RunningDevices } from "./editor-components.ts";

interface Components extends EditorComponents {
  readonly running: RunningDevices;
  readonly releaseUnused: () => Promise<void>;
}

/**
 * Reservations, demands and interlocks go by name, so it starts again as a new device would. All that is stored under its id stays.
 *
 * @throws MeshError ALREADY_EXISTS; as `RunningDevice.releaseInterlock` and `Definitions.save`. It then keeps its name
 */
export async function renameOwnDevice(
  components: Components,
  name: string,
  newName: string,
): Promise<DeviceRecord> {
  const { definitions, logger, network, now, protections, releaseUnused, running } = components;
  const [before, device] = running.require(name);
  const { topicName = name, ...others } = before;
  const record = {
    ...others,
    name: newName,
    revision: before.revision + 1,
    ...(topicName !== newName && { topicName }),
    formerPlaces: withFormerPlace(before, { node: network.self, untilMs: now() }),
  };
  const trip = tripForHeldOutput(device.state, now());
  const lasting = lastingCommandOf(before, device.state, now());
  const start = isSetByRule(device.state) ? "forced-off" : "off";
  checkNameIsFree(components, newName, { field: "newName" });
  protections.checkNameIsUnblocked(record);
  await definitions.checkWritable();
  await device.stop();
  try {
    await device.releaseInterlock();
    await definitions.save(definitions.records.map((other) => (other === before ? record : other)));
  } catch (error) {
    await device.start(before.settings.interlock === undefined ? "keep" : "off");
    throw error;
  }
  if (trip !== undefined) protections.inherit(record, { rules: [], trip }, { isMoved: false });
  device.handOverToOtherNode();
  running.remove(name);
  await releaseUnused();
  running.retire(name, device);
  const renamed = running.add(record);
  await renamed.start(start);
  if (lasting !== undefined)
    await renamed
      .operate(lasting.command, lasting.by)
      .catch((error: unknown) => logger.warn({ device: newName, error }, "A renamed output stays off"));
  return record;
}
