import type { Problem } from "@pi-controller/feature/problems";

/** The defaults for all problems of jobs. */
export const ABOUT_JOBS = {
  severity: "warning",
  page: "jobs",
  manual: "guides/jobs#manage-jobs",
  right: { verb: "list", resource: "jobs" },
} as const satisfies Partial<Problem>;
