export * from "./backups.ts";
export * from "./deployments.ts";
export * from "./packages.ts";
export * from "./plan.ts";
export * from "./status.ts";
