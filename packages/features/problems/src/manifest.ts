import { defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({ name: "problems" });
