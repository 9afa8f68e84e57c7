import { adminOnly, defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "logs",
  resources: { logs: adminOnly },
});
