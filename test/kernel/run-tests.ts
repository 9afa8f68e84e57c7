import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { runInKernel } from "../support/kernel.ts";
import { withCleanup } from "../support/peer-process.ts";
import { EXCHANGE } from "./guest/request.ts";

const VITEST = fileURLToPath(new URL("../../node_modules/vitest/vitest.mjs", import.meta.url));
/** Just below the test's own timeout, so that a guest that hangs is reported with its output. */
const WITHIN_MS = 290_000;

/** Checks the timing of pulses, so `test/timed` runs it. */
export const SOFTWARE_PWM_TESTS = "test/kernel/software-pwm.kernel.test.ts";

interface Report {
  readonly numPassedTests: number;
  readonly numTotalTests: number;
}

/** Runs vitest in a guest, and fails unless all the tests that its filters select pass. */
export function expectKernelTestsPass(filters: readonly string[]): Promise<void> {
  return withCleanup(async (cleanup) => {
    const exchangeDirectory = cleanup.temporaryDirectory("pi-controller-kernel-tests-");
    const { exitCode } = await runInKernel({
      script: VITEST,
      args: [
        ...["run", "--config", "test/kernel/vitest.config.ts", "--configLoader", "native", ...filters],
        ...["--reporter=verbose", "--reporter=json", `--outputFile.json=${EXCHANGE}/report.json`],
      ],
      env: { CI: "true", NO_COLOR: "1" },
      exchangeDirectory,
      withinMs: WITHIN_MS,
      onOutput: (text) => process.stdout.write(text),
    });
    expect(exitCode).toBe(0);
    const report = JSON.parse(readFileSync(join(exchangeDirectory, "report.json"), "utf8")) as Report;
    expect(report.numPassedTests).toBeGreaterThan(0);
    expect(report.numPassedTests).toBe(report.numTotalTests);
  });
}
