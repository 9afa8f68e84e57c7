// The recent durations and results of every test file. They are kept outside the repository, because they describe this machine.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { cacheDirectory } from "../../test/support/build-cache.ts";
import { median } from "../../test/support/statistics.ts";

const RUNS_KEPT = 10;
const HISTORY_FILE = join(cacheDirectory, "test-history.json");

/** One run of one test file. A `flaky` file failed, and then passed alone. */
export interface FileRun {
  readonly durationMs: number;
  readonly result: "passed" | "flaky" | "failed";
}

/** The latest runs of each file, oldest first, by its path in the repository. */
export type History = Readonly<Record<string, readonly FileRun[]>>;

export function readHistory(file: string = HISTORY_FILE): History {
  if (!existsSync(file)) return {};
  try {
    return JSON.parse(readFileSync(file, "utf8")) as History;
  } catch {
    console.warn(`Ignoring ${file}, which is damaged. The next run replaces it.`);
    return {};
  }
}

/** Adds one run to each of these files, and forgets their oldest runs. */
export function recordRuns(runs: ReadonlyMap<string, FileRun>, file: string = HISTORY_FILE): void {
  const history = { ...readHistory(file) };
  for (const [path, run] of runs) history[path] = [...(history[path] ?? []), run].slice(-RUNS_KEPT);
  mkdirSync(dirname(file), { recursive: true });
  // Another run may be reading it.
  const temporary = `${file}.${process.pid}`;
  writeFileSync(temporary, JSON.stringify(history));
  renameSync(temporary, file);
}

/** @returns the median duration of the file's runs that passed; undefined if none did */
export function usualDurationMs(history: History, path: string): number | undefined {
  const passed = (history[path] ?? []).filter(({ result }) => result !== "failed");
  return passed.length === 0 ? undefined : median(passed.map(({ durationMs }) => durationMs));
}

/** A table of these files, slowest first, with their usual duration and recent results. */
export function formatHistory(history: History, paths: readonly string[]): string {
  const rows = paths
    .map((path) => ({ path, durationMs: usualDurationMs(history, path), runs: history[path] ?? [] }))
    .toSorted((one, other) => (other.durationMs ?? -1) - (one.durationMs ?? -1));
  const totalMs = rows.reduce((sum, { durationMs = 0 }) => sum + durationMs, 0);
  const lines = rows.map(({ path, durationMs, runs }) => {
    const count = (wanted: FileRun["result"]): number =>
      runs.filter(({ result }) => result === wanted).length;
    const seconds = durationMs === undefined ? "-" : (durationMs / 1000).toFixed(1);
    return tableRow(
      [seconds, runs.length, count("flaky"), count("failed"), runs.at(-1)?.result ?? "-"],
      path,
    );
  });
  return [
    tableRow(["seconds", "runs", "flaky", "failed", "last"], "file"),
    ...lines,
    `${rows.length} files, ${(totalMs / 60_000).toFixed(1)} minutes one after the other`,
  ].join("\n");
}

function tableRow(cells: readonly (string | number)[], path: string): string {
  return `${cells.map((cell) => String(cell).padStart(7)).join(" ")}  ${path}`;
}
