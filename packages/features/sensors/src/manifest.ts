import { defineManifest, writableByOperators } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "sensors",
  resources: { sensors: writableByOperators },
  stateFiles: {
    /** Sets the values of simulated sensors. */
    simulation: {
      name: "simulated-sensors",
      backup: { omitted: "transient" },
      kind: "input",
      isWrittenByUser: true,
    },
  },
});
