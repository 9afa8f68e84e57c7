// Loaded on first use.
import { readFile } from "node:fs/promises";
import type { KnownNodes } from "@pi-controller/feature";
import {
  type BackupPart,
  type ComparablePart,
  type Difference,
  type PartComparison,
  type PartRestoreRequest,
  restorableParts,
  successorsAmong,
} from "@pi-controller/feature/backup";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { PartRestore, PartRestoreResult } from "./contract/index.ts";
import type { Directory } from "./directory.ts";
import { openWithKit } from "./escrow/opening.ts";
import { badBackup, readAgeKey } from "./format/age.ts";
import { type NodeSigner, type OpenedBackup, openBackup, requireSigned } from "./format/backup-file.ts";
import { partsOf } from "./format/mesh-content.ts";

export interface RestorePartComponents {
  readonly directory: Pick<Directory, "pathOf">;
  readonly nodes: Pick<KnownNodes, "all" | "nameOf">;
  readonly parts: () => readonly BackupPart[];
  /** Calls through the gateway, so that each change is authorized and audited. */
  readonly auditedCalls: PartRestoreRequest["calls"];
  readonly signer: Pick<NodeSigner, "verify">;
}

type Change = PartRestoreResult["changes"][number];

/**
 * Restores one part of a backup into the running mesh. Objects that were created since, or that the user does not choose, stay
 * as they are.
 *
 * @throws MeshError INVALID_ARGUMENT naming `part`, `kitKey`, `backup`, `names` or a password; NOT_FOUND
 */
export async function restorePart(
  { auditedCalls, directory, nodes, parts, signer }: RestorePartComponents,
  { dryRun, id, kitKey, names, part: partName, ...passwords }: PartRestore,
  context: CallContext,
): Promise<PartRestoreResult> {
  const part = findPart(restorableParts(parts()), partName);
  const key = await readAgeKey(kitKey, "kitKey");
  const path = await directory.pathOf(id, AbortSignal.timeout(Math.ceil(context.timeoutMs)));
  const backup = await openBackup(await readFile(path, "utf8"), key, "kitKey");
  requireSigned(backup, signer);
  const { madeAt, mesh, node } = backup.about;
  const request = {
    secrets: await openWithKit(backup.content, key),
    ...passwords,
    kitKey,
    calls: auditedCalls,
    context,
    origin: { meshId: mesh.id, node },
    successorOf: successorsAmong(nodes),
  };
  const chosen = choose(await part.compare(savedDataOf(part, backup), request), names);
  if (dryRun) return { madeAt, changes: chosen.map(plannedChange) };
  for (const difference of chosen) if ("apply" in difference) difference.validate?.();
  const changes: Change[] = [];
  for (const difference of chosen) changes.push(await restoreDifference(difference));
  return { madeAt, changes };
}

function findPart(parts: readonly ComparablePart[], name: string): ComparablePart {
  const part = parts.find((each) => each.name === name);
  if (part !== undefined) return part;
  throw invalid("part", `must be one of ${parts.map((each) => each.name).join(", ")}`);
}

function savedDataOf({ name, schema }: BackupPart, { content }: OpenedBackup): unknown {
  const saved = partsOf(content)[name];
  if (saved === undefined) throw invalid("part", `must be in the backup, which has no data for ${name}`);
  const parsed = schema.safeParse(saved);
  if (parsed.success) return parsed.data;
  throw badBackup(`has a part that this version cannot read: ${name}`, parsed.error);
}

function choose(
  { differences, names: saved }: PartComparison,
  names?: readonly string[],
): readonly Difference[] {
  if (names === undefined) return differences;
  const unknown = names.find((name) => !saved.includes(name));
  if (unknown === undefined) return differences.filter(({ name }) => names.includes(name));
  const known = saved.slice(0, 20).join(", ") || "none";
  throw invalid("names", `must be in the backup, which contains ${known} but not ${unknown}`);
}

export function plannedChange(difference: Difference): Change {
  const { change, name } = difference;
  return "problem" in difference
    ? { name, change, state: "impossible", problem: difference.problem }
    : { name, change, state: "planned", problem: null };
}

/** A change that is refused does not stop the others. */
async function restoreDifference(difference: Difference): Promise<Change> {
  if ("problem" in difference) return plannedChange(difference);
  const { change, name } = difference;
  try {
    await difference.apply();
    return { name, change, state: "done", problem: null };
  } catch (error) {
    // A wrong password would fail every other change too.
    if (!(error instanceof MeshError) || error.code === "UNAUTHENTICATED") throw error;
    return { name, change, state: "impossible", problem: error.message };
  }
}

export function invalid(field: string, message: string): MeshError {
  return fieldError(`Cannot restore: ${field}`, field, message);
}
