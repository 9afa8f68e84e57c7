import type { Range } from "@pi-controller/history/contract";

export const rangeChoices = [
  ["hour", "1 hour"],
  ["day", "1 day"],
  ["week", "1 week"],
  ["month", "1 month"],
  ["year", "1 year"],
] as const satisfies readonly (readonly [Range, string])[];
