// The part of the feature that runs on a cluster's server. Loaded on first use.
export { readWorkloads } from "./health/read-workloads.ts";
export { readLog } from "./logs/read-log.ts";
export { readQuotas, removeQuota, writeQuota } from "./quotas/quota-store.ts";
