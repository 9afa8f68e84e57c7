import { defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({ name: "sensors", resources: { sensors: readableByAll } });
