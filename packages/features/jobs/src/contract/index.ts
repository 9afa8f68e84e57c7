export * from "./attachments.ts";
export * from "./jobs.ts";
export * from "./spec.ts";
export * from "./views.ts";
