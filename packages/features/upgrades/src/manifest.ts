import { defineManifest, eventText, meshEvent, readableByAll } from "@pi-controller/schema";
import * as z from "zod";

export const manifest = defineManifest({
  name: "upgrades",
  resources: { upgrades: readableByAll },
  events: {
    "upgrades.debian.installed": meshEvent({ packages: z.int() }, ({ packages }) =>
      eventText.good(`has installed ${packages === 1 ? "1 update" : `${packages} updates`} of Debian`),
    ),
    "upgrades.debian.failed": meshEvent({ problem: z.string() }, ({ problem }) =>
      eventText.warning(`could not install Debian's updates: ${problem}`),
    ),
    "upgrades.debian.restart-needed": meshEvent({ reason: z.string() }, ({ reason }) =>
      eventText.info(`needs a restart to finish its updates: ${reason}`),
    ),
    "upgrades.update.available": meshEvent({ version: z.string() }, ({ version }) =>
      eventText.info(`found that Pi-Controller ${version} is available`),
    ),
    /** Emitted once for a series of failures: when a release is refused, or no check has succeeded for a week. */
    "upgrades.update.check-failed": meshEvent({ problem: z.string() }, ({ problem }) =>
      eventText.warning(`could not check for updates: ${problem}`),
    ),
  },
});
