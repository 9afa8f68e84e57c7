import { defineManifest, writableByOperators } from "@pi-controller/schema";

export const manifest = defineManifest({ name: "devices", resources: { devices: writableByOperators } });
