import { defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({ name: "alerts", resources: { alerts: readableByAll } });
