import type { Job } from "./jobs.ts";
import type { FileResult } from "./reporter.ts";

export function job(name: string, changes: Partial<Job> = {}): Job {
  return { name, projects: [], args: [], sharing: "any", isRetried: true, ...changes };
}

/** A file named after its duration, with one test that passed. */
export function file(seconds: number, changes: Partial<FileResult> = {}): FileResult {
  const counts = { passed: 1, failed: 0, skipped: 0 };
  return { path: `file-${seconds}`, durationMs: seconds * 1000, ...counts, failures: [], ...changes };
}
