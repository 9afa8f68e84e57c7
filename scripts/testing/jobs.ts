// Splits test files into vitest processes, in the order in which they should start.
import { datedTests, latencyTests, slowTests, soloTests } from "../../test/test-lists.ts";
import { isListed, isQuick, type Project, type TestFile } from "./test-files.ts";

/** One vitest process. */
export interface Job {
  readonly name: string;
  readonly projects: readonly Project[];
  /** File filters and flags for vitest. */
  readonly args: readonly string[];
  /** Nothing runs beside an `alone` job. A `cluster` loads every core, so only `any` jobs run beside it. */
  readonly sharing: "alone" | "cluster" | "latency" | "any";
  /** Whether its clock is a year ahead. */
  readonly yearAhead?: boolean;
}

/**
 * Quick unit tests share one process, because they share loaded modules. Every other file is a job of its own, so that a core
 * never idles while files are waiting.
 *
 * @param longJobs other jobs that take minutes; they start before the short files, so that the run does not end with one of them
 */
export function jobsFor(files: readonly TestFile[], longJobs: readonly Job[]): Job[] {
  const unit = files.filter(isQuickUnitTest).map(({ path }) => path);
  const unitJob: Job = { name: "unit", projects: ["unit"], args: unit, sharing: "alone" };
  const others = files
    .filter((file) => !isQuickUnitTest(file))
    .toSorted((one, other) => urgency(other) - urgency(one) || other.size - one.size);
  return [
    ...(unit.length > 0 ? [unitJob] : []),
    ...others.filter((file) => urgency(file) > 0).map(jobOf),
    ...longJobs,
    ...others.filter((file) => urgency(file) === 0).map(jobOf),
  ];
}

/** @param vitestArgs more file filters and flags */
export function yearAheadJob(vitestArgs: readonly string[]): Job {
  const args = [...datedTests, ...vitestArgs];
  return { name: "year-ahead", projects: ["unit", "integration"], args, sharing: "any", yearAhead: true };
}

function jobOf(file: TestFile): Job {
  return { name: file.path, projects: [file.project], args: [file.path], sharing: sharingOf(file) };
}

function isQuickUnitTest(file: TestFile): boolean {
  return file.project === "unit" && isQuick(file);
}

function sharingOf({ path, project, needs }: TestFile): Job["sharing"] {
  if (project === "timed" || isListed(soloTests, path)) return "alone";
  if (project === "kubernetes" || needs.some((need) => need.startsWith("kubernetes"))) return "cluster";
  return isListed(latencyTests, path) ? "latency" : "any";
}

/** Higher starts earlier. Clusters take turns and so form the longest chain; then come the files that take minutes. */
function urgency(file: TestFile): number {
  const sharing = sharingOf(file);
  if (sharing === "alone") return 3;
  if (sharing === "cluster") return 2;
  const isLong =
    file.project === "simulation" || file.needs.includes("machines") || isListed(slowTests, file.path);
  return isLong ? 1 : 0;
}
