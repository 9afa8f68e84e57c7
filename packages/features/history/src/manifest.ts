import { defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "history",
  stateFiles: {
    /** The history of this node's devices and metrics. */
    history: {
      name: "history",
      backup: { part: "history" },
      kind: "database",
      isLarge: true,
      ifLost: "the history of this node and its devices starts over",
    },
    /** The lists of changes of this node's devices. */
    changes: {
      name: "device-changes",
      backup: { part: "history" },
      kind: "database",
      isLarge: true,
      ifLost: "the lists of changes of this node's devices start over",
    },
    /** The daily values of other nodes and their devices, for a move off a dead node, or its replacement. */
    replicas: {
      name: "history-replicas.json",
      backup: { omitted: "derived" },
      ifLost: "this node copies the daily values of other nodes again within an hour",
      whenFull: "refuse",
    },
  },
});
