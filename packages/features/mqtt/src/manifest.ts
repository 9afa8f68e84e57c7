import { adminOnly, defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "mqtt",
  resources: { mqtt: adminOnly },
  stateFiles: {
    /** The connection that this node has accepted, and its password, encrypted. */
    connection: {
      name: "mqtt-connection",
      backup: { part: "mqtt" },
      whenFull: "refuse",
      isSealed: true,
      ifLost: "the MQTT connection is fetched from other nodes again",
    },
  },
  vaultSubject: "mqtt",
});
