// Gives a running device a new name.
import type { Actor, DeviceCommand, DeviceState } from "@pi-controller/device-model";
import { isOutput } from "../contract/index.ts";
import { tripForHeldOutput } from "../kinds/trips.ts";
import { type DeviceRecord, withFormerPlace } from "../records.ts";
import { checkNameIsFree } from "./check-new-device.ts";
import type { EditorComponents, RunningDevices } from "./device-editor.ts";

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
  await renamed.start("off");
  if (lasting !== undefined)
    await renamed
      .operate(lasting.command, lasting.by)
      .catch((error: unknown) => logger.warn({ device: newName, error }, "A renamed output stays off"));
  return record;
}

/** The command that keeps an output on, if one does. Standing rules and thermostats ask again by themselves. */
function lastingCommandOf(
  { channels, settings }: DeviceRecord,
  { changedBy, reason, until, values }: DeviceState,
  nowMs: number,
): { readonly command: DeviceCommand; readonly by: Actor } | undefined {
  const value = values[channels[0]?.name ?? ""] ?? 0;
  const isCommanded = reason?.source === "command" || reason?.source === "restart";
  if (!isOutput(settings.kind) || value === 0 || !isCommanded || settings.pulseMs !== undefined)
    return undefined;
  const forSeconds = until === undefined ? undefined : (Date.parse(until) - nowMs) / 1_000;
  // A rule starts again under the new name, and would never send the "off" that was to follow its "on".
  if (changedBy?.type === "rule" && forSeconds === undefined && settings.virtual !== true) return undefined;
  if (forSeconds !== undefined && forSeconds < 1) return undefined;
  return {
    command: { value: settings.kind === "switch" ? "on" : value, forSeconds },
    by: changedBy ?? { type: "restart" },
  };
}
