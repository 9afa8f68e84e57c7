// Generated checks have too many cases for every run. The suite `quick` tries a seeded sample, and `npm test -- system` all of them.
import { hash } from "node:crypto";

/** Set this environment variable to 1 to try every case. */
export const ALL_CASES_VARIABLE = "ALL_CASES";

/** @returns `count` of the cases in their original order, chosen by the environment variable SEED; or all of them */
export function sample<Case>(cases: readonly Case[], count: number): Case[] {
  if (process.env[ALL_CASES_VARIABLE] === "1" || cases.length <= count) return [...cases];
  const seed = process.env["SEED"] ?? "1";
  console.log(`Trying ${count} of ${cases.length} cases, with SEED=${seed}.`);
  const ranks = cases.map((_, index) => hash("sha256", `${seed} ${index}`));
  const chosen = new Set(ranks.toSorted().slice(0, count));
  return cases.filter((_, index) => chosen.has(ranks[index] ?? ""));
}
