// Shutters, which have a relay for each direction, and doors, which have a relay for their button and a contact.
import type { Channel } from "@pi-controller/device-model";
import { type DeviceSettings, isShutter, type pinSettings, settingDefaults } from "../contract/index.ts";
import { headerOrExpanderPinOf } from "./expander.ts";
import { BINARY, invalid, type Kind, NO_RESOURCE, type Part } from "./kind.ts";

export type CoverPart = Part & Required<Pick<Part, "field">>;

const POSITION: Channel = {
  name: "position",
  type: "gauge",
  unit: "%",
  decimals: 0,
  min: 0,
  max: 100,
  words: ["closed", "open"],
};
const DOOR_SETTINGS = ["gpio", "contactGpio", "contactActiveLow", "pull", "debounceMs", "pulseMs"] as const;
/** A motor that is reversed sooner can weld its relays' contacts. */
const MIN_DEAD_TIME_MS = 100;
/** A command is answered once its relay is on. */
const MAX_DEAD_TIME_MS = 3_000;

export const coverKind: Kind = {
  plan(settings) {
    if (settings.mqtt !== undefined) return { settings, channels: [POSITION], resource: NO_RESOURCE };
    checkDrive(settings);
    const [first, second] = coverParts(settings);
    if (first.resource === second.resource) throw invalid(second.field, `must differ from ${first.field}`);
    const { pulseMs = settingDefaults.doorPulseMs, travelSeconds } = settings;
    if (travelSeconds === undefined) throw invalid("travelSeconds", "is required for a cover");
    if (pulseMs >= Math.min(travelSeconds, settings.closeTravelSeconds ?? Infinity) * 1_000)
      throw invalid("pulseMs", "must be shorter than the travel time");
    return { settings, channels: [POSITION], resource: first.resource };
  },
  parts: coverParts,
};

/**
 * A shutter's relays for opening and closing, or a door's relay and contact.
 *
 * @throws MeshError INVALID_ARGUMENT that names the field
 */
export function coverParts(settings: DeviceSettings): readonly [CoverPart, CoverPart] {
  const {
    activeLow,
    contactActiveLow,
    deadTimeMs,
    debounceMs,
    pull,
    pulseMs = settingDefaults.doorPulseMs,
  } = settings;
  if (isShutter(settings)) {
    const relay = { kind: "switch", activeLow, interlock: "motor", deadTimeMs } as const;
    return [partOf(settings, "openGpio", relay), partOf(settings, "closeGpio", relay)];
  }
  return [
    partOf(settings, "gpio", { kind: "switch", activeLow, pulseMs }),
    partOf(settings, "contactGpio", { kind: "contact", activeLow: contactActiveLow, pull, debounceMs }),
  ];
}

function partOf(cover: DeviceSettings, field: (typeof pinSettings)[number], own: DeviceSettings): CoverPart {
  const { address, bus, expander, [field]: gpio } = cover;
  if (gpio === undefined)
    throw invalid(field, "is required: a cover has openGpio and closeGpio, or gpio and contactGpio");
  const settings = { ...own, gpio, expander, bus, address };
  const channels = [{ name: own.kind === "switch" ? "on" : "closed", ...BINARY }];
  return { field, settings, channels, resource: headerOrExpanderPinOf(settings, field) };
}

function checkDrive(settings: DeviceSettings): void {
  const { address, bus, deadTimeMs, expander, invertPosition } = settings;
  if (invertPosition !== undefined) throw invalid("invertPosition", "applies only to a cover on MQTT");
  if (expander === undefined && (bus ?? address) !== undefined)
    throw invalid(bus === undefined ? "address" : "bus", "does not apply to a cover without an expander");
  const stray = isShutter(settings) ? DOOR_SETTINGS.find((name) => settings[name] !== undefined) : undefined;
  if (stray !== undefined) throw invalid(stray, "does not apply to a cover with openGpio and closeGpio");
  if (deadTimeMs === undefined) return;
  if (!isShutter(settings))
    throw invalid("deadTimeMs", "applies only to a cover with openGpio and closeGpio");
  if (deadTimeMs < MIN_DEAD_TIME_MS || deadTimeMs > MAX_DEAD_TIME_MS)
    throw invalid("deadTimeMs", `must be from ${MIN_DEAD_TIME_MS} to ${MAX_DEAD_TIME_MS} for a cover`);
}
