import { defineManifest, readableByAll, writableByOperators } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "views",
  resources: { views: writableByOperators, tablets: readableByAll },
  stateFiles: {
    views: {
      name: "views",
      backup: { part: "views" },
      ifLost: "the views are read from the mesh's shared data again",
      whenFull: "refuse",
      isSealed: true,
    },
    tablets: {
      name: "tablets",
      backup: { part: "tablets" },
      ifLost: "the wall tablets are read from the mesh's shared data again",
      whenFull: "refuse",
      isSealed: true,
    },
  },
  vaultSubject: "views",
});
