import { adminOnly, defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({ name: "mqtt", resources: { mqtt: adminOnly } });
