import { adminOnly, defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "machine",
  resources: { machines: adminOnly },
});
