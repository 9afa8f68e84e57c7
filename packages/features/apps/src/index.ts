export type { AppsOptions } from "./components.ts";
export { type AppsFeature, appsFeature } from "./feature.ts";
export type { AppsPorts } from "./ports.ts";
