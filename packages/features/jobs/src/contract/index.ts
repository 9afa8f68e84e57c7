export * from "./attachments.ts";
export * from "./directories.ts";
export * from "./jobs.ts";
export * from "./resource.ts";
export * from "./spec.ts";
export * from "./terminal.ts";
export * from "./views.ts";
