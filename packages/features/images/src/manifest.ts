import { defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "images",
  resources: { images: readableByAll },
});
