export * from "./changes.ts";
export * from "./channel.ts";
export * from "./reservations.ts";
export * from "./safety.ts";
export * from "./schemas/index.ts";
export { originOfStop, ownStops } from "./unnamed-stops.ts";
export * from "./writes.ts";
