// Reads the discovery messages that ESPHome's mqtt_component.cpp sends to Home Assistant.
// The abbreviations are those of its mqtt_const.h, at commit 05fa3477.
import { classesOf, type DeviceKind } from "@pi-controller/device-model";
import * as z from "zod";
import type { DeviceSettings } from "../../contract/index.ts";
import { type Candidate, type Heard, jsonOn, LAMP, sensorWith, titled } from "./found.ts";

const configSchema = z.object({
  name: z.string().nullish(),
  stat_t: z.string().endsWith("/state"),
  dev_cla: z.string().default(""),
  stat_cla: z.string().optional(),
  unit_of_meas: z.string().optional(),
  supported_color_modes: z.array(z.string()).default([]),
  dev: z.object({ name: z.string() }),
});

const KINDS: ReadonlyMap<string, DeviceKind> = new Map<string, DeviceKind>([
  ["switch", "switch"],
  ["fan", "switch"],
  ["binary_sensor", "contact"],
  ["event", "button"],
  ["cover", "cover"],
]);
/** Home Assistant's names for our classes, where they differ. */
const CLASSES = new Map([
  ["moisture", "leak"],
  ["garage_door", "garage"],
  ["opening", "door"],
  ["presence", "occupancy"],
]);

export function findEsphome(heard: Heard): Candidate[] {
  return jsonOn(heard, /\/([^/]+)\/[^/]+\/[^/]+\/config$/).flatMap(([component, json]) => {
    const config = configSchema.safeParse(json).data;
    // Newer versions do not name themselves, so the layout of the topic has to tell.
    if (config?.stat_t.split("/").at(-3) !== component) return [];
    return devicesOf(component, config).map((settings) => ({ description: "ESPHome", settings }));
  });
}

function devicesOf(component: string, config: z.infer<typeof configSchema>): DeviceSettings[] {
  const { dev_cla: deviceClass, stat_cla: stateClass, unit_of_meas: unit } = config;
  const place = {
    displayName: titled(config.dev.name, config.name),
    mqtt: { esphome: config.stat_t.replace(/\/state$/, "") },
  };
  // A text sensor has neither.
  if (component === "sensor" && (unit ?? stateClass) !== undefined)
    return sensorWith(
      [{ name: deviceClass || "value", path: "value", unit, isTotal: stateClass === "total_increasing" }],
      place,
    );
  if (component === "light")
    return [
      { kind: config.supported_color_modes.includes("onoff") ? "switch" : "dimmer", ...place, ...LAMP },
    ];
  if (component === "valve") return [{ kind: "switch", class: "valve", ...place }];
  const kind = KINDS.get(component);
  const known = classesOf(kind ?? "").find((each) => each === (CLASSES.get(deviceClass) ?? deviceClass));
  return kind === undefined ? [] : [{ kind, ...place, ...(known && { class: known }) }];
}
