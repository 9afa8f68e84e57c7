import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { testsAhead } from "../../test/support/fake-time.ts";
import { ALL_CASES_VARIABLE } from "../../test/support/sample.ts";
import { nodeCommand, repositoryRoot, secondsSince } from "../processes.ts";
import type { Job } from "./jobs.ts";
import { runInOwnSession } from "./own-session.ts";
import type { Progress } from "./progress.ts";
import { type FileResult, PROGRESS_VARIABLE, REPORT_VARIABLE } from "./reporter.ts";

const YEAR_SECONDS = 365 * 86_400;
/** Spares each vitest process compiling vitest, Playwright and other libraries again. */
const COMPILE_CACHE = join(repositoryRoot, "node_modules/.cache/test-compile-cache");

export interface JobResult {
  readonly job: Job;
  /** Whether vitest exited with 0. */
  readonly ok: boolean;
  /** Empty if vitest died before it could report. */
  readonly files: readonly FileResult[];
}

interface RunOptions {
  readonly progress?: Progress;
  /** Whether held-back output is dropped if the job passes. */
  readonly isQuiet?: boolean;
}

/** Runs vitest. The output of a job that may have company is held back until it ends, so that lines do not interleave. */
export async function runJob(job: Job, { progress, isQuiet = false }: RunOptions = {}): Promise<JobResult> {
  const startedMs = performance.now();
  const directory = mkdtempSync(join(tmpdir(), "pi-controller-test-"));
  try {
    const report = join(directory, "report.json");
    const log = join(directory, "output.log");
    const tally = join(directory, "progress");
    progress?.start(job, () => statSync(tally, { throwIfNoEntry: false })?.size ?? 0);
    const clock = job.yearAhead ? testsAhead(YEAR_SECONDS, join(directory, "clock")) : {};
    const cases = job.allCases ? { [ALL_CASES_VARIABLE]: "1" } : {};
    const env = {
      ...process.env,
      ...clock,
      ...cases,
      NODE_COMPILE_CACHE: COMPILE_CACHE,
      [REPORT_VARIABLE]: report,
      [PROGRESS_VARIABLE]: tally,
    };
    const code =
      job.sharing === "alone"
        ? await runInOwnSession(commandOf(job), { env, stdio: ["ignore", "inherit", "inherit"] })
        : await runBuffered(commandOf(job), env, log);
    if (existsSync(log) && (code !== 0 || !isQuiet)) process.stdout.write(readFileSync(log));
    console.log(`${job.name}: ${code === 0 ? "ok" : "FAILED"} (${secondsSince(startedMs)})\n`);
    const files = existsSync(report) ? (JSON.parse(readFileSync(report, "utf8")) as FileResult[]) : [];
    return { job, ok: code === 0, files };
  } finally {
    progress?.finish(job);
    rmSync(directory, { recursive: true });
  }
}

function commandOf({ projects, args }: Job): string[] {
  return [
    ...nodeCommand,
    join(repositoryRoot, "node_modules/vitest/vitest.mjs"),
    "run",
    ...projects.map((project) => `--project=${project}`),
    "--reporter=default",
    `--reporter=${join(import.meta.dirname, "reporter.ts")}`,
    ...args,
  ];
}

async function runBuffered(command: readonly string[], env: NodeJS.ProcessEnv, log: string): Promise<number> {
  const descriptor = openSync(log, "w");
  try {
    return await runInOwnSession(command, { env, stdio: ["ignore", descriptor, descriptor] });
  } finally {
    closeSync(descriptor);
  }
}
