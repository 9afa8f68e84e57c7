export * from "./forwarding.ts";
export * from "./journal.ts";
export * from "./peer-log.ts";
