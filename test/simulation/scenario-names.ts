/** Kept apart from `scenarios.ts`, because options are parsed before a bug is planted, and so before the product may be imported. */
export const scenarioNames = [
  "usual",
  "documents",
  "trust",
  "locks",
  "jobs",
  "outputs",
  "full-cards",
  "mqtt",
] as const;

export type ScenarioName = (typeof scenarioNames)[number];
