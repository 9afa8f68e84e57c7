export * from "./changes.ts";
export * from "./channel.ts";
export * from "./reservations.ts";
export * from "./safety.ts";
export * from "./schemas/index.ts";
export * from "./writes.ts";
