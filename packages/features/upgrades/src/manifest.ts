import { defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "upgrades",
  resources: { upgrades: readableByAll },
});
