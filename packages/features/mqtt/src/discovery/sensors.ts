// The entities that only show a value.
import { attentionValueOf, type Channel, type DeviceInfo } from "@pi-controller/device-model";
import { standardUnit } from "@pi-controller/schema";
import { sensorClass } from "./sensor-classes.ts";

const BINARY_CLASSES: ReadonlyMap<string | undefined, string> = new Map(
  Object.entries({
    door: "door",
    window: "window",
    garage: "garage_door",
    motion: "motion",
    occupancy: "occupancy",
    leak: "moisture",
    rain: "moisture",
    smoke: "smoke",
    gas: "gas",
    flow: "running",
    problem: "problem",
  }),
);

/** A channel's entity, without its name and topic. */
export function sensorOf(device: DeviceInfo, channel: Channel) {
  if (channel.type === "binary") return { platform: "binary_sensor", ...binaryOptions(device) } as const;
  const unit = announcedUnit(device, channel);
  return {
    platform: "sensor",
    device_class: sensorClass({ ...channel, unit }, device),
    // Home Assistant would book every jump of a total as consumption. Only a meter's `consumed` is safe from those.
    state_class: channel.type === "total" ? undefined : "measurement",
    unit_of_measurement: unit === "" ? undefined : unit,
    suggested_display_precision: channel.decimals,
  } as const;
}

function binaryOptions(device: DeviceInfo): object {
  const isContact = device.kind === "contact" || (device.kind === "sensor" && device.class !== undefined);
  if (!isContact) return {};
  const isDetector = attentionValueOf({ kind: "contact", class: device.class }) === 1;
  // A door's channel is 1 while it is closed, but Home Assistant's classes are on while it is open.
  const inverted = { payload_on: "OFF", payload_off: "ON" };
  const deviceClass = BINARY_CLASSES.get(device.class);
  return isDetector ? { device_class: deviceClass } : { device_class: deviceClass ?? "opening", ...inverted };
}

/**
 * A stored unit may be spelled as it was typed, and was announced so. Home Assistant stops an entity's statistics if `l` becomes `L`,
 * so the spelling is corrected only if it takes both as the same, or the user has asked for a meter.
 */
function announcedUnit({ kind, meter }: DeviceInfo, { unit }: Channel): string {
  const mayChange = meter !== undefined || (kind === "counter" && (unit === "m3" || unit === "ft3"));
  return mayChange ? unit.split("/").map(standardUnit).join("/") : unit;
}
