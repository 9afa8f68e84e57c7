// A vitest reporter that hands the results of one process to `scripts/test.ts`.
import { appendFileSync, writeFileSync } from "node:fs";
import type { Reporter, SerializedError, TestModule } from "vitest/node";

/** The environment variable that names the file to write. */
export const REPORT_VARIABLE = "TEST_REPORT_FILE";
/** The environment variable that names a file which grows by one byte whenever a test file ends. */
export const PROGRESS_VARIABLE = "TEST_PROGRESS_FILE";

export interface FileResult {
  /** Relative to the repository. */
  readonly path: string;
  /** Includes imports and hooks. */
  readonly durationMs: number;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** The name and errors of each test, hook or import that failed. */
  readonly failures: readonly string[];
}

export default class ResultReporter implements Reporter {
  onTestModuleEnd(): void {
    appendFileSync(fileNamedBy(PROGRESS_VARIABLE), ".");
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    writeFileSync(fileNamedBy(REPORT_VARIABLE), JSON.stringify(modules.map(resultOf)));
  }
}

function fileNamedBy(variable: string): string {
  const file = process.env[variable];
  if (file === undefined) throw new Error(`${variable} must name a file for the reporter to write`);
  return file;
}

function resultOf(module: TestModule): FileResult {
  const path = module.relativeModuleId;
  const { collectDuration, duration } = module.diagnostic();
  const tests = [...module.children.allTests()];
  const count = (state: string): number => tests.filter((test) => test.result().state === state).length;
  const failures = [
    ...describeErrors(path, module.errors()),
    ...[...module.children.allSuites()].flatMap((suite) =>
      describeErrors(`${path} > ${suite.fullName}`, suite.errors()),
    ),
    ...tests.flatMap((test) => describeErrors(`${path} > ${test.fullName}`, test.result().errors ?? [])),
  ];
  const passed = count("passed");
  // A failed hook or import counts as a failure although it leaves no failed test.
  const failed = Math.max(count("failed"), failures.length);
  const skipped = tests.length - passed - count("failed");
  return { path, durationMs: collectDuration + duration, passed, failed, skipped, failures };
}

function describeErrors(name: string, errors: readonly SerializedError[]): string[] {
  if (errors.length === 0) return [];
  return [[name, ...errors.map(({ stack, message }) => stack ?? message)].join("\n")];
}
