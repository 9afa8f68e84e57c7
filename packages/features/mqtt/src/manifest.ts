import { adminOnly, defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "mqtt",
  resources: { mqtt: adminOnly },
  stateFiles: {
    /** The broker's password, encrypted. */
    password: {
      name: "mqtt-connection",
      backup: { part: "mqtt" },
      whenFull: "refuse",
      isSealed: true,
      ifLost: "other nodes hand over the MQTT password again",
    },
  },
  vaultSubject: "mqtt",
});
