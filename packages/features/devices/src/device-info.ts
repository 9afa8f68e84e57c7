import type { DeviceInfo } from "@pi-controller/device-model";
import type { NodeId } from "@pi-controller/schema";
import { settingDefaults } from "./contract/index.ts";
import type { DeviceRecord } from "./records.ts";

export function infoOf(record: Omit<DeviceRecord, "id" | "revision">, node: NodeId): DeviceInfo {
  const { channels, definedByRule, intervalSeconds, name, settings } = record;
  const { displayName = name, kind, meter, pulseMs, room } = settings;
  const { mode = settingDefaults.thermostat.mode, output = "", schedule, sensor = "", virtual } = settings;
  return {
    name,
    displayName,
    ...(room !== undefined && { room }),
    node,
    kind,
    channels,
    ...(pulseMs !== undefined && { momentary: true }),
    ...(meter !== undefined && { meter }),
    ...(intervalSeconds !== undefined && { intervalSeconds }),
    ...((virtual === true || kind === "number") && { virtual: true }),
    ...(kind === "thermostat" && {
      thermostat: { sensor, output, mode, hasSchedule: schedule !== undefined },
    }),
    ...(definedByRule !== undefined && { definedByRule }),
  };
}
