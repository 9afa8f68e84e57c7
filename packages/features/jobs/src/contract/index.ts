export * from "./attachments.ts";
export * from "./directories.ts";
export * from "./jobs.ts";
export * from "./sensor-jobs.ts";
export * from "./spec.ts";
export { checkTiming } from "./spec-rules.ts";
export * from "./terminal.ts";
export * from "./views.ts";
