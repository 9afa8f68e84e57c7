import { defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "alerts",
  resources: {
    // Only admins change channels, because a channel makes nodes connect to any address.
    alerts: readableByAll,
    "alert-messages": { operator: ["*"], automation: ["create"] },
  },
  stateFiles: {
    /** The destinations of the channels that this node sends for, encrypted. */
    destinations: {
      name: "alert-channels",
      backup: { part: "alerts" },
      ifLost: "the destinations of alert channels come from other nodes again, or have to be entered again",
      whenFull: "refuse",
      isSealed: true,
    },
    /** The alerts that wait for delivery, and those that were delivered recently, encrypted. */
    queue: {
      name: "alert-queue",
      backup: { omitted: "transient" },
      ifLost: "pending alerts that only this node had will not be sent",
      whenFull: "spill",
      isSealed: true,
    },
  },
  vaultSubject: "alert channels",
});
