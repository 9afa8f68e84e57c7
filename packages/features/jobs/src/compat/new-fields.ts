// Version 0.1.0 refuses a job with an unknown field, and so would not pause or delete it either. In a job's signed text, the fields
// of 0.2.0 therefore travel inside older ones. Stored jobs have this form, and their signatures cover it.
import { parseJson } from "@pi-controller/schema";
import type { JobSpec } from "../contract/spec.ts";

const SAFE_TRANSACTIONS_VARIABLE = "PICTL_SAFE_TRANSACTIONS";
const NAMED_VARIABLE = "PICTL_JOB_IS_NAMED";
/** No node has this label. Version 0.1.0 therefore does not run the job without its role, and shows the label as the reason. */
const ROLE_LABEL = "needs-upgrade-for-role";
const ROLE_TERM = new RegExp(`^(?:(.*),)?${ROLE_LABEL}=([^,]*)$`);
const SERIAL_PORTS_VARIABLE = "PICTL_SERIAL_PORTS";
/** Works like `ROLE_LABEL`, and comes before it. The value of a label cannot hold paths. */
const SERIAL_LABEL = "needs-upgrade-for-serial-ports";
const SERIAL_TERM = new RegExp(`^(?:(.*),)?${SERIAL_LABEL}$`);

/** @returns a specification that nodes of 0.1.0 can read */
export function encodeNewFields({ role, ...spec }: JobSpec, isNamed: boolean): JobSpec {
  const { safeTransactions, serialPorts = [], ...needs } = spec.needs;
  const env = { ...spec.env };
  if (safeTransactions !== undefined) env[SAFE_TRANSACTIONS_VARIABLE] = JSON.stringify(safeTransactions);
  if (isNamed) env[NAMED_VARIABLE] = "true";
  if (serialPorts.length > 0) {
    env[SERIAL_PORTS_VARIABLE] = serialPorts.join(" ");
    needs.labels = [needs.labels ?? [], SERIAL_LABEL].flat().join(",");
  }
  if (role !== undefined) needs.labels = [needs.labels ?? [], `${ROLE_LABEL}=${role}`].flat().join(",");
  return { ...spec, needs, env };
}

/** Reverses `encodeNewFields`. @returns fields of a job, not validated yet; undefined if the specification carries none */
export function decodeNewFields(spec: JobSpec): object | undefined {
  const { [SAFE_TRANSACTIONS_VARIABLE]: transactions, [NAMED_VARIABLE]: named, ...variables } = spec.env;
  const { labels: allLabels, ...otherNeeds } = spec.needs;
  const roleTerm = ROLE_TERM.exec(allLabels ?? "");
  const [, labelsBeforeRole, role] = roleTerm ?? ["", allLabels];
  const serialTerm = SERIAL_TERM.exec(labelsBeforeRole ?? "");
  if (transactions === undefined && named === undefined && roleTerm === null && serialTerm === null)
    return undefined;
  const labels = serialTerm === null ? labelsBeforeRole : serialTerm[1];
  const { [SERIAL_PORTS_VARIABLE]: ports, ...otherVariables } = variables;
  const needs = {
    ...otherNeeds,
    ...(labels !== undefined && { labels }),
    ...(serialTerm !== null && ports !== undefined && { serialPorts: ports.split(" ") }),
    ...(transactions !== undefined && { safeTransactions: parseJson(transactions) ?? transactions }),
  };
  const env = serialTerm === null ? variables : otherVariables;
  return {
    spec: { ...spec, needs, env, ...(role !== undefined && { role }) },
    ...(named !== undefined && { isNamed: true }),
  };
}
