export * from "./core-manifest.ts";
export * from "./events.ts";
export * from "./manifest.ts";
export * from "./settings.ts";
