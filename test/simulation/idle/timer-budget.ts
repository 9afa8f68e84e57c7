import { readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

const RECORD = new URL("timer-budget.json", import.meta.url);
/** A change elsewhere shifts the random numbers, and with them the jitter of every timer. */
const TOLERANCE = 0.1;

export const HOW_TO_UPDATE =
  "Make the new timers wait for an event, or start them only when their feature is used. If they are needed, " +
  "record them with: UPDATE_BUDGET=1 npm test -- simulation idle-timers";

/** By scenario, then by folder: the timers that fire in a minute at one peer. */
type Budgets = Readonly<Record<string, Readonly<Record<string, number>>>>;

/**
 * Compares counts with the recorded budget. With `UPDATE_BUDGET=1`, it records them first.
 *
 * @param fired timers per minute and peer, by file
 * @returns a line for each folder that exceeds its budget
 */
export function overBudget(scenario: string, fired: ReadonlyMap<string, number>): string[] {
  const folders = [...Map.groupBy(fired, ([file]) => dirname(file))]
    .map(([folder, files]) => ({
      folder,
      files,
      count: Math.round(files.reduce((sum, [, n]) => sum + n, 0)),
    }))
    .filter(({ count }) => count > 0)
    .toSorted((one, other) => (one.folder < other.folder ? -1 : 1));
  if (process.env["UPDATE_BUDGET"] === "1") {
    const counts = Object.fromEntries(folders.map(({ folder, count }) => [folder, count]));
    writeFileSync(RECORD, `${JSON.stringify({ ...readBudgets(), [scenario]: counts }, null, 2)}\n`);
  }
  const budget = readBudgets()[scenario] ?? {};
  return folders.flatMap(({ count, files, folder }) => {
    const recorded = budget[folder] ?? 0;
    if (count <= recorded + Math.ceil(recorded * TOLERANCE)) return [];
    const sources = files.map(([file, each]) => `${file} (${Math.round(each)})`).join(", ");
    return [`${count} timers a minute instead of ${recorded}: ${sources}`];
  });
}

function readBudgets(): Budgets {
  return JSON.parse(readFileSync(RECORD, "utf8")) as Budgets;
}
