import { adminOnly, defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "logs",
  // `journal` is separate from `logs`, because the logs of other programs can hold anybody's secrets.
  resources: { logs: adminOnly, journal: adminOnly, "log-forwarding": adminOnly },
  stateFiles: {
    /** How far the journal was forwarded to syslog. */
    checkpoint: {
      name: "log-forwarding",
      backup: { omitted: "derived" },
      ifLost: "log forwarding continues with new lines",
      whenFull: "refuse",
    },
  },
});
