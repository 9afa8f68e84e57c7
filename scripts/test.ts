// `npm test`: runs the chosen tests, and says which ones this machine cannot run.
import "./testing/program-path.ts";
import { availableParallelism } from "node:os";
import { capabilities, skipWithout } from "../test/capabilities.ts";
import { buildPeer } from "./build.ts";
import { buildUi } from "./build-ui.ts";
import { check } from "./check.ts";
import { ownArchitecture } from "./package/architecture.ts";
import { makePackages } from "./package.ts";
import { affectedTests, changesSince } from "./testing/affected.ts";
import { formatHistory, readHistory, recordRuns } from "./testing/history.ts";
import { cpuStaysIdle } from "./testing/idle-cpu.ts";
import type { Job } from "./testing/jobs.ts";
import { endChildrenWhenStopped } from "./testing/own-session.ts";
import { parseRequest, planJobs, SUITES, testsOf } from "./testing/plan.ts";
import { Progress } from "./testing/progress.ts";
import { fileRunsOf, retryFailures } from "./testing/retry.ts";
import { type JobResult, runJob } from "./testing/run-job.ts";
import { runJobs } from "./testing/schedule.ts";
import { summarize } from "./testing/summary.ts";
import { findTestFiles, usesBuild } from "./testing/test-files.ts";

const HELP = `Runs the tests.

Usage: npm test                               the suite "smoke"
       npm test -- SUITE ... [ARGUMENT ...]   these suites; file filters and flags go to vitest
       npm test -- [SUITE ...] --affected     the tests that uncommitted changes can affect
       npm test -- [SUITE ...] --affected=REV the same for all changes since a git revision
       npm test -- [SUITE ...] --checks       also the static checks of "npm run check"
       npm test -- [SUITE ...] --times        runs nothing; prints each file's duration and recent results

Suites: ${SUITES.join(", ")}.
  smoke        a few minutes of "quick": unit tests of every package, a simulation, and a real mesh of three
  quick        unit, simulation, and the integration tests that need neither root nor extra programs
  system       all other tests, including slow scenarios
  gate         the few system tests that cross the whole product; .ci/run runs them after "quick"
  timed        the tests of latencies, which run before the others start
  promises     the generated checks with all their cases, of which "quick" tries a sample
  year-ahead   the tests about time, with the clock a year ahead
`;
/** How many test files run at once on a busy CPU, and on one that they leave idle. Each starts several processes. */
const CAPACITY = { slots: 2, maxSlots: Math.max(4, availableParallelism()), staysIdle: cpuStaysIdle };
const PROGRESS_INTERVAL_MS = 15_000;
const NEXT_STEPS = `This was the suite "smoke". For a change, also run "npm run check" and "npm test -- quick --affected".\n`;

const commandLine = process.argv.slice(2);
if (commandLine.includes("--help")) console.log(HELP);
else if (commandLine.includes("--times")) printTimes(commandLine);
else process.exitCode = await main(commandLine);

/** @returns the exit code */
async function main(args: readonly string[]): Promise<number> {
  let jobs: readonly Job[];
  try {
    jobs = chooseJobs(args);
  } catch (error) {
    console.error(error instanceof Error ? error.message : String(error));
    return 2;
  }
  endChildrenWhenStopped();
  const { hasChecks, vitestArgs } = parseRequest(args);
  if (jobs.length === 0) {
    console.log("There are no tests to run.");
    return hasChecks && (await check()).length > 0 ? 1 : 0;
  }
  const isDefault = args.length === 0;
  // The build leaves a core idle, and the checks do not need its result.
  const checking = hasChecks ? check({ isBesideTests: true }) : Promise.resolve([]);
  const results = await buildAndRun(jobs, { checking, isQuiet: isDefault });
  const failedChecks = await checking;
  const outcomes = await retryFailures(results, (job) => {
    console.log(`${job.name} failed. Running it once more, alone.`);
    return runJob(job);
  });
  // A flag such as `-t` runs only a part of each file.
  if (!vitestArgs.some((each) => each.startsWith("-"))) recordRuns(fileRunsOf(outcomes));

  if (results.some(({ files }) => files.some(({ skipped }) => skipped > 0))) printMissingCapabilities();
  if (isDefault) console.log(NEXT_STEPS);
  const { text, ok } = summarize(outcomes, failedChecks);
  console.log(text);
  return ok ? 0 : 1;
}

/** Runs each job once, and prints the progress. `checking` settles when the static checks have ended. */
async function buildAndRun(
  jobs: readonly Job[],
  { checking, isQuiet }: { readonly checking: Promise<unknown>; readonly isQuiet: boolean },
): Promise<JobResult[]> {
  console.log("Building what the tests need, if it has changed ...");
  await buildFor(jobs);
  const progress = new Progress(jobs);
  // A job that runs alone shows vitest's own progress.
  const timer = jobs.some(({ sharing }) => sharing === "alone")
    ? undefined
    : setInterval(() => console.log(progress.describe(performance.now())), PROGRESS_INTERVAL_MS);
  const results: JobResult[] = [];
  await runJobs(jobs, CAPACITY, async (job) => {
    // The checks take the second slot.
    if (job !== jobs[0]) await checking;
    results.push(await runJob(job, { progress, isQuiet }));
  }).finally(() => clearInterval(timer));
  return results;
}

function printTimes(args: readonly string[]): void {
  const paths = testsOf(parseRequest(args).suites, findTestFiles()).map(({ path }) => path);
  console.log(formatHistory(readHistory(), paths));
}

function chooseJobs(args: readonly string[]): Job[] {
  const request = parseRequest(args);
  let tests = findTestFiles();
  if (request.changedSince !== undefined) {
    const { changed, repository } = changesSince(request.changedSince);
    tests = affectedTests(tests, changed, repository);
    console.log(`${changed.length} changed files can affect ${tests.length} test files.`);
  }
  const jobs = planJobs(request, tests, readHistory());
  return jobs.some(({ yearAhead }) => yearAhead) && !canRunYearAhead()
    ? jobs.filter(({ yearAhead }) => !yearAhead)
    : jobs;
}

/** Builds what the jobs share, so that two of them never build it at the same time. */
async function buildFor(jobs: readonly Job[]): Promise<void> {
  await buildUi();
  if (jobs.some(({ projects }) => projects.some(usesBuild))) await buildPeer();
  const systemJobs = jobs.filter(
    ({ projects }) => projects.includes("e2e") || projects.includes("kubernetes"),
  );
  if (systemJobs.length < 2 || capabilities.machines.missing !== undefined) return;
  // The tests that need the package will fail with the same error; the others can still run.
  await makePackages([ownArchitecture()]).catch((error: unknown) => console.error(error));
}

function canRunYearAhead(): boolean {
  if (!skipWithout(capabilities.fakeTime)) return true;
  console.log(`skipped: year-ahead: ${capabilities.fakeTime.missing}`);
  return false;
}

function printMissingCapabilities(): void {
  // Some capabilities are only for benchmarks.
  const needed = new Set(findTestFiles().flatMap(({ needs }) => needs));
  for (const [key, { name, missing }] of Object.entries(capabilities)) {
    if (missing !== undefined && needed.has(key)) console.log(`skipped: tests of ${name}: ${missing}`);
  }
}
