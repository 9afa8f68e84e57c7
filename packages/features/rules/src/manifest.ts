import { defineManifest, writableByOperators } from "@pi-controller/schema";

export const manifest = defineManifest({ name: "rules", resources: { rules: writableByOperators } });
