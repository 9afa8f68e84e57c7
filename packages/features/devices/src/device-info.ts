import { type Channel, type DeviceInfo, type DeviceNames, wordsOfClass } from "@pi-controller/device-model";
import type { NodeId } from "@pi-controller/schema";
import { coverAbilities, settingDefaults, sidesOf } from "./contract/index.ts";
import { lacksTimer } from "./mqtt/address.ts";
import type { DeviceRecord } from "./records.ts";

export function infoOf(record: Omit<DeviceRecord, "id" | "revision">, node: NodeId): DeviceInfo {
  const { definedByRule, intervalSeconds, name, settings, topicName } = record;
  const { displayName = name, kind, meter, pulseMs, room } = settings;
  const { pid, schedule, sensor = "", virtual } = settings;
  const [side, second] = sidesOf(settings);
  const { mode = settingDefaults.thermostat.mode, output = "" } = side ?? {};
  const longestOnSeconds =
    kind === "switch" && pulseMs !== undefined ? pulseMs / 1_000 : settings.maxOnSeconds;
  return {
    name,
    ...(topicName !== undefined && { topicName }),
    displayName,
    ...(room !== undefined && { room }),
    node,
    kind,
    ...(settings.class !== undefined && { class: settings.class }),
    ...(settings.confirm === true && { confirm: true }),
    channels: labeledChannels(record),
    ...(pulseMs !== undefined && kind === "switch" && { momentary: true }),
    ...(longestOnSeconds !== undefined && { longestOnSeconds }),
    ...(settings.interlock !== undefined && { interlock: settings.interlock }),
    ...(meter !== undefined && { meter }),
    ...(settings.source !== undefined && { source: settings.source }),
    ...(settings.formula !== undefined && { formula: settings.formula }),
    ...(settings.mqtt !== undefined && { mqtt: true, ...(kind === "sensor" && { source: "api" as const }) }),
    ...(lacksTimer(settings) && { lacksTimer: true }),
    ...(settings.staleAfterSeconds === null && { neverStale: true }),
    ...(kind === "sensor" &&
      typeof settings.staleAfterSeconds === "number" && { freshForSeconds: settings.staleAfterSeconds }),
    ...(intervalSeconds !== undefined && { intervalSeconds }),
    ...((virtual === true || kind === "number") && { virtual: true }),
    ...(kind === "thermostat" && {
      thermostat: {
        sensor,
        output,
        mode,
        hasSchedule: schedule !== undefined,
        ...(second && { cooler: second.output }),
        ...(pid && { isProportional: true }),
      },
    }),
    ...(kind === "cover" && { cover: coverAbilities(settings) }),
    ...(definedByRule !== undefined && { definedByRule }),
  };
}

/** Like `infoOf`, for a device that is shown to users. */
export function shownInfoOf(
  record: DeviceRecord,
  node: NodeId,
  names: Pick<DeviceNames, "nameOf">,
): DeviceInfo {
  return withPresentName(infoOf(record, node), record, names.nameOf(record.name));
}

export function withPresentName(info: DeviceInfo, { settings }: DeviceRecord, name: string): DeviceInfo {
  if (name === info.name) return info;
  const { displayName = name } = settings;
  return { ...info, renamedTo: name, displayName, topicName: info.topicName ?? info.name };
}

/** A record's channels with their owner's labels. These are not stored in the channels, so that changing one disturbs nothing. */
export function labeledChannels({
  channels,
  settings,
}: Pick<DeviceRecord, "channels" | "settings">): Channel[] {
  const words = wordsOfClass(settings);
  return channels.map((channel) => {
    const { displayName, hidden } = settings.channels?.[channel.name] ?? {};
    return {
      ...channel,
      ...(displayName !== undefined && { displayName }),
      ...(hidden === true && { hidden }),
      ...(words !== undefined && channel.type === "binary" && { words: [...words] }),
    };
  });
}
