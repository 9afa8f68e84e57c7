import { defineManifest } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "problems",
  // This is the right to dismiss. Each problem names the right to see it.
  resources: { problems: { operator: ["*"] } },
});
