import { defineManifest, eventText, meshEvent, readableByAll } from "@pi-controller/schema";
import * as z from "zod";

export const manifest = defineManifest({
  name: "upgrades",
  resources: { upgrades: readableByAll },
  events: {
    "upgrades.update.available": meshEvent({ version: z.string() }, ({ version }) =>
      eventText.info(`found that Pi-Controller ${version} is available`),
    ),
    /** Emitted once for a series of failures: when a release is refused, or no check has succeeded for a week. */
    "upgrades.update.check-failed": meshEvent({ problem: z.string() }, ({ problem }) =>
      eventText.warning(`could not check for updates: ${problem}`),
    ),
  },
  stateFiles: {
    /** The setting that this node has accepted, encrypted. */
    updateSetting: {
      name: "update-setting",
      ifLost: "the setting for updates is fetched from the mesh again",
    },
  },
  vaultSubject: "update setting",
});
