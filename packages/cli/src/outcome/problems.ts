import {
  addBackupTarget,
  createBackup,
  replaceLostNode,
  restoreBackupPart,
  uploadClusterBackup,
} from "@pi-controller/backups/contract";
import { clusterChangeSchema, downloadRelease, importRelease } from "@pi-controller/clusters/contract";
import { confirmFirewall, removeFirewall, tryFirewall } from "@pi-controller/firewall/contract";
import { diagnoseNode, hasFailedCheck, testPins } from "@pi-controller/machine/contract";
import { setMeshAddress } from "@pi-controller/mesh-address/contract";
import { clearStopOfAll, stopAllPins, writePins } from "@pi-controller/pins/contract";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import * as z from "zod";
import type { Format } from "../output/show.ts";

/** Why a successful response is not a success: one message for each part that failed. */
type Problems<Output = unknown> = (output: Output, format: Format | undefined) => readonly string[];

const provisioningSchema = z.object({ hostKey: z.string().nullable(), operation: z.unknown() });

const rules: ReadonlyMap<string, Problems> = new Map([
  ...rule([downloadRelease, importRelease], ({ transfers }) =>
    transfers.flatMap(({ fileName, reason, state }) =>
      state === "failed" ? [`${fileName}: ${reason}`] : [],
    ),
  ),
  ...rule([createBackup], trialProblems),
  ...rule([uploadClusterBackup], trialProblems),
  ...rule([replaceLostNode], ({ problems }) => problems),
  ...rule([restoreBackupPart], ({ changes }) =>
    changes.flatMap(({ name, problem, state }) => (state === "impossible" ? [`${name}: ${problem}`] : [])),
  ),
  ...rule([addBackupTarget], ({ hostKey, target }, format) =>
    target === null ? unconfirmed(hostKey, format) : [],
  ),
  ...rule(
    ["nodes.provision", "nodes.deprovision"].map((name) => ({ name, output: provisioningSchema })),
    ({ hostKey, operation }, format) => (operation === null ? unconfirmed(hostKey, format) : []),
  ),
  ...rule([tryFirewall, confirmFirewall, removeFirewall], ({ items }) =>
    items.flatMap(({ name, problem }) => (problem === null ? [] : [`${name}: ${problem}`])),
  ),
  ...rule([setMeshAddress], ({ nodes }) =>
    nodes.every(({ state }) => state === "off") ? ["The address is saved, but no node can answer at it"] : [],
  ),
  ...rule([stopAllPins, clearStopOfAll], ({ unconfirmed: nodes }) =>
    nodes.map((node) => `${node} has not confirmed this. It follows as soon as it can be reached`),
  ),
  ...rule([writePins], ({ results }) =>
    results.flatMap(({ error }, index) => (error === null ? [] : [`Write ${index + 1}: ${error.detail}`])),
  ),
  ...rule([diagnoseNode], checkProblems),
  ...rule([testPins], checkProblems),
]);

/** The parts of a command that did not happen, although the mesh answered without an error. Empty after a full success. */
export function problemsOf(
  { name, output: schema }: Pick<ProcedureDefinition, "name" | "output">,
  output: unknown,
  format: Format | undefined,
): readonly string[] {
  if (schema !== clusterChangeSchema) return rules.get(name)?.(output, format) ?? [];
  return clusterChangeSchema.parse(output).canStart ? [] : ["This cannot start yet: see the problems above."];
}

function trialProblems({ trial }: Pick<z.infer<typeof createBackup.output>, "trial">): readonly string[] {
  return trial.state === "failed"
    ? [`The backup is stored, but its trial restore failed: ${trial.problem}`]
    : [];
}

function checkProblems({ checks }: z.infer<typeof testPins.output>): readonly string[] {
  return hasFailedCheck(checks) ? ["A check failed"] : [];
}

/** A script that asks for JSON or YAML does so to read the host key, which is the documented first step. */
function unconfirmed(hostKey: string | null, format: Format | undefined): readonly string[] {
  if (format === "json" || format === "yaml") return [];
  return [
    `Nothing was done yet. If this is the machine's host key, run the command again with --host-key '${hostKey}'`,
  ];
}

function rule<Output extends z.ZodType>(
  procedures: readonly { readonly name: string; readonly output: Output }[],
  problems: Problems<z.infer<Output>>,
): (readonly [string, Problems])[] {
  return procedures.map(({ name }) => [name, problems as Problems]);
}
