export * from "./logs.ts";
export * from "./plan-quota.ts";
export * from "./quotas.ts";
export * from "./service-offers.ts";
export * from "./workloads.ts";
