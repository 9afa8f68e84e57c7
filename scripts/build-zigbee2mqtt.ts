// `npm run zigbee2mqtt`: installs Zigbee2MQTT from npm into the build cache, unless it is there.
import { copyFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { zigbee2mqttManifests, zigbee2mqttModules } from "../test/support/zigbee2mqtt-build.ts";
import { buildOnce } from "./build-once.ts";

await buildOnce({
  what: "Zigbee2MQTT installation",
  directory: dirname(zigbee2mqttModules),
  result: zigbee2mqttModules,
  programs: { npm: "npm" },
  build: async (directory, succeed) => {
    for (const file of zigbee2mqttManifests) copyFileSync(file, join(directory, basename(file)));
    // The install scripts build addons for serial ports and systemd, which the tests do not use.
    await succeed(directory, ["npm", "ci", "--ignore-scripts", "--omit=optional", "--no-audit", "--no-fund"]);
    return join(directory, "node_modules");
  },
});
