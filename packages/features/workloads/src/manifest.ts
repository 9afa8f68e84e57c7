import { adminOnly, defineManifest, readableByAll } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "workloads",
  // `pod-logs` is a right of its own, because logs can hold secrets.
  resources: { workloads: readableByAll, "pod-logs": adminOnly, quotas: readableByAll },
});
