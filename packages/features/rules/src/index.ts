export { type RulesFeature, rulesFeature } from "./feature.ts";
export type { StoredRule } from "./node/rule-file.ts";
export type { RulesPorts } from "./ports.ts";
