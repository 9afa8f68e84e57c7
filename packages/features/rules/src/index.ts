export { rulesFeature } from "./feature.ts";
export type { RulesPorts } from "./ports.ts";
