// Splits test files into vitest processes, in the order in which they should start.
import { dirname } from "node:path";
import { type History, usualDurationMs } from "./history.ts";
import { isQuick, type Project, type TestFile } from "./test-files.ts";

/** Estimates for files that have never passed on this machine. */
const ASSUMED_DURATION_MS: Readonly<Record<Project, number>> = {
  unit: 20_000,
  simulation: 40_000,
  integration: 15_000,
  e2e: 60_000,
  kubernetes: 180_000,
  timed: 30_000,
};
/** Jobs of different kinds never run together, so each kind is one phase of the run. */
const PHASES = ["alone", "timed", "any"] as const;

/** One vitest process. */
export interface Job {
  readonly name: string;
  readonly projects: readonly Project[];
  /** File filters and flags for vitest. */
  readonly args: readonly string[];
  /** Nothing runs beside an `alone` job, and only another `timed` job beside a `timed` one. */
  readonly sharing: (typeof PHASES)[number];
  /** Whether it runs once more if it fails. */
  readonly isRetried: boolean;
  /** Whether its clock is a year ahead. */
  readonly yearAhead?: boolean;
  /** Whether generated checks try every case instead of a sample. */
  readonly allCases?: boolean;
}

/**
 * Quick unit tests share one process, because they share loaded modules, and so does each folder of the simulation. Every other
 * file is a job of its own, so that a core never idles while files are waiting. The longest jobs start first, so that the run
 * does not end with one of them.
 */
export function jobsFor(files: readonly TestFile[], history: History): Job[] {
  const durationMs = (group: readonly TestFile[]): number =>
    group.reduce(
      (sum, { path, project }) => sum + (usualDurationMs(history, path) ?? ASSUMED_DURATION_MS[project]),
      0,
    );
  const groups = Map.groupBy(
    files.filter((file) => !isQuickUnitTest(file)),
    jobNameOf,
  );
  const others = [...groups]
    .toSorted(([, one], [, other]) => durationMs(other) - durationMs(one))
    .map(([name, group]) => jobOf(name, group));
  const unit = files.filter(isQuickUnitTest).map(({ path }) => path);
  const sharing = others.length === 0 ? "alone" : "any";
  const unitJob: Job = { name: "unit", projects: ["unit"], args: unit, sharing, isRetried: false };
  return inPhases([...(unit.length > 0 ? [unitJob] : []), ...others]);
}

/** Keeps the order within each phase. */
export function inPhases(jobs: readonly Job[]): Job[] {
  return jobs.toSorted((one, other) => PHASES.indexOf(one.sharing) - PHASES.indexOf(other.sharing));
}

/** The same job with the clock a year ahead. It has few files, and needs no core to itself. */
export function yearAhead(job: Job): Job {
  return { ...job, name: `${job.name}, a year ahead`, sharing: "any", yearAhead: true };
}

export function withAllCases(job: Job): Job {
  return { ...job, name: `${job.name}, all cases`, allCases: true };
}

function jobNameOf({ path, project }: TestFile): string {
  return project === "simulation" ? dirname(path) : path;
}

function jobOf(name: string, files: readonly TestFile[]): Job {
  const projects = [...new Set(files.map(({ project }) => project))];
  return {
    name,
    projects,
    args: files.map(({ path }) => path),
    sharing: projects.includes("timed") ? "timed" : "any",
    // Unit tests and the simulation are deterministic, so a failure that does not repeat is a bug all the same.
    isRetried: !projects.includes("unit") && !projects.includes("simulation"),
  };
}

function isQuickUnitTest(file: TestFile): boolean {
  return file.project === "unit" && isQuick(file);
}
