export * from "./access-model.ts";
export type * from "./backup-choice.ts";
export * from "./core-manifest.ts";
export * from "./event-types.ts";
export * from "./events.ts";
export * from "./manifest.ts";
export * from "./settings.ts";
export * from "./state.ts";
