import type { Problem } from "@pi-controller/feature/problems";

export const TARGETS_MANUAL = "guides/backups#backup-targets";

/** The defaults for all problems of backups. Most follow from the documents, which every node has. */
export const ABOUT_BACKUPS = {
  severity: "warning",
  page: "backups",
  manual: "guides/backups",
  right: { verb: "list", resource: "backups" },
  isMeshWide: true,
} as const satisfies Partial<Problem>;
