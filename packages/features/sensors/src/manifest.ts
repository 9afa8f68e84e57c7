import { defineManifest, writableByOperators } from "@pi-controller/schema";

export const manifest = defineManifest({ name: "sensors", resources: { sensors: writableByOperators } });
