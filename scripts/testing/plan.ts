// Turns the arguments of `npm test` into jobs.
import { datedTests, gateTests, sampledTests } from "../../test/test-lists.ts";
import type { History } from "./history.ts";
import { inPhases, type Job, jobsFor, withAllCases, yearAhead } from "./jobs.ts";
import { isListed, isQuick, isSmoke, PROJECTS, type TestFile } from "./test-files.ts";

export const SUITES = [...PROJECTS, "year-ahead", "promises", "smoke", "quick", "gate", "system"] as const;
type Suite = (typeof SUITES)[number];

export interface Request {
  readonly suites: readonly Suite[];
  /** Whether the static checks run beside the tests. */
  readonly hasChecks: boolean;
  /** Set if only the tests affected by the changes since this git revision are wanted. */
  readonly changedSince: string | undefined;
  /** File filters and flags that go to vitest unchanged. */
  readonly vitestArgs: readonly string[];
}

/** @throws Error if `--affected` is combined with arguments for vitest */
export function parseRequest(args: readonly string[]): Request {
  const suites = SUITES.filter((suite) => args.includes(suite));
  const affected = args.find((argument) => /^--affected(=|$)/.test(argument));
  const hasChecks = args.includes("--checks");
  const vitestArgs = args.filter((argument) => ![affected, "--checks", ...suites].includes(argument));
  if (affected === undefined) return { suites, hasChecks, changedSince: undefined, vitestArgs };
  if (vitestArgs.length > 0) {
    throw new Error(`Expected --affected[=REVISION] with nothing but suites, and got "${vitestArgs[0]}".`);
  }
  return { suites, hasChecks, changedSince: affected.slice("--affected=".length) || "HEAD", vitestArgs };
}

/**
 * @param tests the files to choose from
 * @param history decides the order
 */
export function planJobs(request: Request, tests: readonly TestFile[], history: History): Job[] {
  const { suites, changedSince, vitestArgs } = request;
  const isFiltered = changedSince !== undefined || vitestArgs.length > 0;
  const chosen = suites.length > 0 || isFiltered ? testsOf(suites, tests) : tests.filter(isSmoke);
  const listedIn = (suite: Suite, list: readonly string[]): TestFile[] =>
    suites.includes(suite) || (suites.includes("system") && !isFiltered)
      ? tests.filter(({ path }) => isListed(list, path))
      : [];
  const jobsOf = (files: readonly TestFile[]): Job[] =>
    vitestArgs.length === 0 ? jobsFor(files, history) : filteredJobs(files, tests, vitestArgs);
  const sampled = listedIn("promises", sampledTests);
  return inPhases([
    // These take minutes, while the history knows only their samples. At the end of a run they would leave cores idle.
    ...jobsOf(sampled).map(withAllCases),
    ...jobsOf(chosen.filter((test) => !sampled.includes(test))),
    ...jobsOf(listedIn("year-ahead", datedTests)).map(yearAhead),
  ]);
}

/** @returns the files of these suites; all files if there is no suite */
export function testsOf(suites: readonly Suite[], tests: readonly TestFile[]): TestFile[] {
  return tests.filter((test) => suites.length === 0 || suites.some((suite) => belongsTo(suite, test)));
}

function belongsTo(suite: Suite, test: TestFile): boolean {
  if (suite === test.project) return true;
  if (suite === "smoke") return isSmoke(test);
  if (isQuick(test)) return suite === "quick";
  return suite === "system" || (suite === "gate" && isListed(gateTests, test.path));
}

/** Flags such as `--bail` and `--shard` only make sense within one process. */
function filteredJobs(
  chosen: readonly TestFile[],
  all: readonly TestFile[],
  vitestArgs: readonly string[],
): Job[] {
  const projects = [...new Set(chosen.map(({ project }) => project))];
  if (projects.length === 0) return [];
  // Naming the chosen files instead would add them to those that the user's filters match.
  const others = all.filter((test) => projects.includes(test.project) && !chosen.includes(test));
  const args = [...vitestArgs, ...others.map(({ path }) => `--exclude=${path}`)];
  return [{ name: projects.join(", "), projects, args, sharing: "alone", isRetried: false }];
}
