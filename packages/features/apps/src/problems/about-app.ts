import type { Problem } from "@pi-controller/feature/problems";

export const TROUBLESHOOTING = "guides/compose#when-something-goes-wrong";

/** The fields that all problems of one app share. */
export function aboutApp(name: string): Pick<Problem, "manual" | "page" | "right" | "severity"> {
  return {
    severity: "warning",
    page: `apps/compose/${name}`,
    manual: TROUBLESHOOTING,
    right: { verb: "get", resource: "apps", name },
  };
}
