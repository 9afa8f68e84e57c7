import { defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "history",
  stateFiles: {
    /** The history of this node's devices and metrics. */
    history: {
      name: "history",
      isLarge: true,
      ifLost: "the history of this node and its devices starts over",
    },
    /** The lists of changes of this node's devices. */
    changes: {
      name: "device-changes",
      isLarge: true,
      ifLost: "the lists of changes of this node's devices start over",
    },
    /** The history of lost nodes from a restored backup, until machines replace them. */
    lostHistory: { name: "lost-history.json" },
  },
});
