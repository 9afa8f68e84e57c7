import { adminOnly, defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "firewall",
  resources: { firewall: adminOnly },
});
