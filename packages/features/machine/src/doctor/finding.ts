import type { DoctorFinding } from "@pi-controller/feature/doctor";
import type { ManualPlace } from "@pi-controller/schema";
import type { Check } from "../contract/index.ts";

export const ok = (detail: string): DoctorFinding => ({ status: "ok", detail });
export const skipped = (detail: string): DoctorFinding => ({ status: "skipped", detail });
export const warning = (detail: string, fix: string): DoctorFinding => ({ status: "warning", detail, fix });
export const failed = (detail: string, fix: string): DoctorFinding => ({ status: "failed", detail, fix });

/** Names a finding, and links a warning or failure to the manual. */
export function checkOf(name: string, finding: DoctorFinding, manual: ManualPlace): Check {
  const isProblem = finding.status === "warning" || finding.status === "failed";
  return { name, ...finding, ...(isProblem && { manual }) };
}

export function notChecked(error: unknown): DoctorFinding {
  return skipped(`Could not be checked: ${error instanceof Error ? error.message : String(error)}`);
}
