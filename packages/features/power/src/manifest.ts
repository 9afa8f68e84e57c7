import { defineManifest, eventText, meshEvent, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "power",
  resources: { power: readableByAll },
  events: {
    "power.node.restarting": meshEvent({}, () => eventText.info("is restarting")),
    "power.node.shutting-down": meshEvent({}, () => eventText.warning("is shutting down")),
    "power.node.stayed-on": meshEvent({}, () =>
      eventText.warning("did not restart or shut down, and is still on"),
    ),
  },
});
