import { defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "alerts",
  resources: {
    // Only admins change channels, because a channel makes nodes connect to any address.
    alerts: readableByAll,
    "alert-messages": { operator: ["*"] },
  },
});
