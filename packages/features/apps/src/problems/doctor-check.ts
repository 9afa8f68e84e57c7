import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { InstanceReport } from "../records.ts";
import type { NodeInspection } from "../root/index.ts";

type Report = Pick<InstanceReport, "backupProblem" | "problem">;

/**
 * Judges a node that allows apps. It only names the apps with a problem, since the doctor's report must contain no host names.
 *
 * @param reports those of this node's apps, by name
 */
export function appsFinding(
  { problem, versions }: Pick<NodeInspection, "problem" | "versions">,
  reports: ReadonlyMap<string, Report>,
): DoctorFinding {
  if (problem !== null) return { status: "failed", detail: "This node cannot run apps.", fix: problem };
  const troubled = [...reports].filter(([, report]) => (report.problem ?? report.backupProblem) !== null);
  if (troubled.length === 0)
    return { status: "ok", detail: `Docker ${versions.docker} and Compose ${versions.compose}.` };
  return {
    status: "warning",
    detail: `These apps have a problem: ${troubled.map(([name]) => name).join(", ")}.`,
    fix: "See what is wrong with: pictl apps list",
  };
}
