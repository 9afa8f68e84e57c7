export * from "./logs.ts";
export * from "./quotas.ts";
export * from "./workloads.ts";
