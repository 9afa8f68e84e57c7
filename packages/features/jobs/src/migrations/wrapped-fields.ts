// Releases 0.2.0 to 0.4.0 signed some fields of a job inside its variables and labels. The signatures of stored jobs cover that form.
import { parseJson } from "@pi-controller/schema";
import type { JobSpec } from "../contract/spec.ts";

const SAFE_TRANSACTIONS_VARIABLE = "PICTL_SAFE_TRANSACTIONS";
const NAMED_VARIABLE = "PICTL_JOB_IS_NAMED";
const ROLE_LABEL = "needs-upgrade-for-role";
const ROLE_TERM = new RegExp(`^(?:(.*),)?${ROLE_LABEL}=([^,]*)$`);
/** Their labels come before the role's, in this order. */
const PATH_FIELDS = [
  { field: "deviceFiles", variable: "PICTL_DEVICE_FILES", label: "needs-upgrade-for-device-files" },
  { field: "serialPorts", variable: "PICTL_SERIAL_PORTS", label: "needs-upgrade-for-serial-ports" },
] as const;

/** @returns fields of a job, not validated yet; undefined if the specification carries none */
export function unwrapFields(spec: JobSpec): object | undefined {
  const { [SAFE_TRANSACTIONS_VARIABLE]: transactions, [NAMED_VARIABLE]: named, ...env } = spec.env;
  const { labels: allLabels, ...otherNeeds } = spec.needs;
  const roleTerm = ROLE_TERM.exec(allLabels ?? "");
  const [, labelsBeforeRole, role] = roleTerm ?? ["", allLabels];
  const terms = labelsBeforeRole?.split(",") ?? [];
  const paths: Record<string, string[] | undefined> = {};
  for (const { field, label, variable } of PATH_FIELDS.toReversed()) {
    if (terms.at(-1) !== label) continue;
    terms.pop();
    paths[field] = env[variable]?.split(" ");
    delete env[variable];
  }
  if ((transactions ?? named ?? role) === undefined && Object.keys(paths).length === 0) return undefined;
  const needs = {
    ...otherNeeds,
    ...(terms.length > 0 && { labels: terms.join(",") }),
    ...paths,
    ...(transactions !== undefined && { safeTransactions: parseJson(transactions) ?? transactions }),
  };
  return {
    spec: { ...spec, needs, env, ...(role !== undefined && { role }) },
    ...(named !== undefined && { isNamed: true }),
  };
}
