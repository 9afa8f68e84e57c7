export * from "./device.ts";
export type * from "./directory.ts";
export * from "./sensor.ts";
