// Turns the arguments of `npm test` into jobs.
import { type Job, jobsFor, yearAheadJob } from "./jobs.ts";
import { isQuick, PROJECTS, type TestFile } from "./test-files.ts";

export const SUITES = [...PROJECTS, "year-ahead", "quick", "system"] as const;
type Suite = (typeof SUITES)[number];

export interface Request {
  readonly suites: readonly Suite[];
  /** Set if only the tests affected by the changes since this git revision are wanted. */
  readonly changedSince: string | undefined;
  /** File filters and flags that go to vitest unchanged. */
  readonly vitestArgs: readonly string[];
}

/** @throws Error if `--affected` is combined with arguments for vitest */
export function parseRequest(args: readonly string[]): Request {
  const suites = SUITES.filter((suite) => args.includes(suite));
  const affected = args.find((argument) => /^--affected(=|$)/.test(argument));
  const vitestArgs = args.filter((argument) => argument !== affected && !suites.includes(argument as Suite));
  if (affected === undefined) return { suites, changedSince: undefined, vitestArgs };
  if (vitestArgs.length > 0) {
    throw new Error(`Expected --affected[=REVISION] with nothing but suites, and got "${vitestArgs[0]}".`);
  }
  return { suites, changedSince: affected.slice("--affected=".length) || "HEAD", vitestArgs };
}

/** @param tests the files to choose from */
export function planJobs({ suites, changedSince, vitestArgs }: Request, tests: readonly TestFile[]): Job[] {
  const isFiltered = changedSince !== undefined || vitestArgs.length > 0;
  const chosen = tests.filter((test) =>
    suites.length > 0 ? suites.some((suite) => belongsTo(suite, test)) : isFiltered || isQuick(test),
  );
  const isYearAhead = suites.includes("year-ahead") || (suites.includes("system") && !isFiltered);
  const yearAhead = isYearAhead ? [yearAheadJob(vitestArgs)] : [];
  return vitestArgs.length > 0
    ? [...filteredJobs(chosen, vitestArgs), ...yearAhead]
    : jobsFor(chosen, yearAhead);
}

function belongsTo(suite: Suite, test: TestFile): boolean {
  return suite === test.project || suite === (isQuick(test) ? "quick" : "system");
}

/** Flags such as `--bail` and `--shard` only make sense within one process. */
function filteredJobs(tests: readonly TestFile[], args: readonly string[]): Job[] {
  const projects = [...new Set(tests.map(({ project }) => project))];
  return projects.length > 0 ? [{ name: projects.join(", "), projects, args, sharing: "alone" }] : [];
}
