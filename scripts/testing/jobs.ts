// Splits test files into vitest processes, in the order in which they should start.
import { datedTests, latencyTests, slowTests } from "../../test/test-lists.ts";
import { isListed, type Project, type TestFile } from "./test-files.ts";

/** One vitest process. */
export interface Job {
  readonly name: string;
  readonly projects: readonly Project[];
  /** File filters and flags for vitest. */
  readonly args: readonly string[];
  /** What may run beside it: nothing, only `any` jobs, or every job that allows company. */
  readonly sharing: "alone" | "one-of-its-kind" | "any";
  /** Whether its clock is a year ahead. */
  readonly yearAhead?: boolean;
}

/**
 * Unit tests share one process, because they share loaded modules. Every other file is a job of its own, so that a core
 * never idles while files are waiting.
 */
export function jobsFor(files: readonly TestFile[]): Job[] {
  const unit = files.filter(({ project }) => project === "unit").map(({ path }) => path);
  const unitJob: Job = { name: "unit", projects: ["unit"], args: unit, sharing: "alone" };
  const others = files
    .filter(({ project }) => project !== "unit")
    .toSorted((one, other) => urgency(other) - urgency(one) || other.size - one.size)
    .map((file): Job => {
      return { name: file.path, projects: [file.project], args: [file.path], sharing: sharingOf(file) };
    });
  return unit.length > 0 ? [unitJob, ...others] : others;
}

/** @param vitestArgs more file filters and flags */
export function yearAheadJob(vitestArgs: readonly string[]): Job {
  const args = [...datedTests, ...vitestArgs];
  return { name: "year-ahead", projects: ["unit", "integration"], args, sharing: "any", yearAhead: true };
}

function sharingOf({ path, project, needs }: TestFile): Job["sharing"] {
  if (project === "timed") return "alone";
  const startsCluster = project === "kubernetes" || needs.some((need) => need.startsWith("kubernetes"));
  return startsCluster || isListed(latencyTests, path) ? "one-of-its-kind" : "any";
}

/** Higher starts earlier. Jobs that must take turns form the longest chain; then come the files that take minutes. */
function urgency(file: TestFile): number {
  const sharing = sharingOf(file);
  if (sharing !== "any") return sharing === "alone" ? 3 : 2;
  const isLong =
    file.project === "simulation" || file.needs.includes("machines") || isListed(slowTests, file.path);
  return isLong ? 1 : 0;
}
