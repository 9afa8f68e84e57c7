import { existsSync } from "node:fs";
import { join } from "node:path";
import { buildCache } from "./build-cache.ts";

/** The files that pin Zigbee2MQTT and its dependencies. */
export const zigbee2mqttManifests = ["package.json", "package-lock.json"].map((name) =>
  join(import.meta.dirname, "../zigbee2mqtt", name),
);

/** Where `npm run zigbee2mqtt` puts Zigbee2MQTT and its dependencies. */
export const zigbee2mqttModules = join(
  buildCache("zigbee2mqtt", "npm", zigbee2mqttManifests),
  "node_modules",
);

/** Returns how to get Zigbee2MQTT, or undefined if it is there. */
export function zigbee2mqttMissing(): string | undefined {
  return existsSync(zigbee2mqttModules) ? undefined : "needs Zigbee2MQTT: run `npm run zigbee2mqtt` once";
}
