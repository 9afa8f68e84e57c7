export { type RulesFeature, rulesFeature } from "./feature.ts";
export type { StoredRule } from "./node/rule-file.ts";
export type { RuleSignaturesPorts, RulesPorts } from "./ports.ts";
export { ruleSignaturesFeature } from "./signatures-feature.ts";
