import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { type FileRun, formatHistory, readHistory, recordRuns, usualDurationMs } from "./history.ts";

const run = (seconds: number, result: FileRun["result"] = "passed") => ({
  durationMs: seconds * 1000,
  result,
});

function historyFile(): string {
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-history-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, "history.json");
}

describe("the history of test files", () => {
  it("keeps the last ten runs of each file", () => {
    const file = historyFile();
    recordRuns(new Map([["once", run(1)]]), file);
    const runs = Array.from({ length: 12 }, (_, index) => run(index));
    for (const each of runs) recordRuns(new Map([["often", each]]), file);
    expect(readHistory(file)).toEqual({ once: [run(1)], often: runs.slice(2) });
  });

  it("starts again if its file is damaged", () => {
    const file = historyFile();
    writeFileSync(file, '{"lamp":[');
    recordRuns(new Map([["lamp", run(1)]]), file);
    expect(readHistory(file)).toEqual({ lamp: [run(1)] });
  });

  it("ignores failed runs and outliers in a file's usual duration", () => {
    const lamp = [run(1, "failed"), run(2, "failed"), run(90), run(10), run(11, "flaky")];
    expect(usualDurationMs({ lamp }, "lamp")).toBe(11_000);
  });

  it("is printed with the slowest file first", () => {
    const history = { quick: [run(6)], slow: [run(60, "flaky"), run(1, "failed")], removed: [run(9)] };
    expect(formatHistory(history, ["new", "quick", "slow"]).split("\n")).toEqual([
      "seconds    runs   flaky  failed    last  file",
      "   60.0       2       1       1  failed  slow",
      "    6.0       1       0       0  passed  quick",
      "      -       0       0       0       -  new",
      "3 files, 1.1 minutes one after the other",
    ]);
  });
});
