import { defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "topology",
  resources: { topology: readableByAll, "bandwidth-tests": { operator: ["create"] } },
});
