export type { AppsOptions } from "./components.ts";
export { appsFeature } from "./feature.ts";
export type { AppsPorts } from "./ports.ts";
