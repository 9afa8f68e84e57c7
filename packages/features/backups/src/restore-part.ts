// Loaded on first use.
import { readFile } from "node:fs/promises";
import type { ReadonlyDocument } from "@pi-controller/document";
import {
  type BackupPart,
  type ComparablePart,
  type Difference,
  type PartComparison,
  type PartRestoreRequest,
  restorableParts,
} from "@pi-controller/feature/backup";
import { type CallContext, DryRunPassed } from "@pi-controller/procedures";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type { PartRestore, PartRestoreResult } from "./contract/index.ts";
import type { Directory } from "./directory.ts";
import { badBackup } from "./format/age.ts";
import { type NodeSigner, type OpenedBackup, openBackup, requireSigned } from "./format/backup-file.ts";
import { partsOf } from "./format/mesh-content.ts";
import { MESH, restorationCollection } from "./records.ts";
import { openWithKit } from "./secrets/opening.ts";
import { type NamesakeComponents, vouchedSuccessors } from "./successors.ts";
import { readTypedKey, type TypedKeyComponents } from "./typed-key.ts";

export interface RestorePartComponents extends NamesakeComponents, TypedKeyComponents {
  readonly directory: Pick<Directory, "pathOf">;
  readonly parts: () => readonly BackupPart[];
  /** Calls through the gateway, so that each change is authorized and audited. */
  readonly auditedCalls: PartRestoreRequest["calls"];
  /** For dry runs, which change nothing and so are not audited as changes. */
  readonly calls: PartRestoreRequest["calls"];
  readonly signer: Pick<NodeSigner, "verify">;
  readonly documents: { readonly mesh: ReadonlyDocument };
}

type Change = PartRestoreResult["changes"][number];
/** The names of the saved nodes, by id, whose namesakes no user has confirmed. */
type Unconfirmed = Map<NodeId, string>;

/**
 * Restores one part of a backup into the running mesh. Objects that were created since, or that the user does not choose, stay
 * as they are.
 *
 * @throws MeshError INVALID_ARGUMENT naming `part`, `kitKey`, `backup`, `names` or a password; NOT_FOUND
 */
export async function restorePart(
  components: RestorePartComponents,
  { dryRun, id, kitKey, names, part: partName, ...passwords }: PartRestore,
  context: CallContext,
): Promise<PartRestoreResult> {
  const { auditedCalls, calls, directory, parts, signer } = components;
  const part = findPart(restorableParts(parts()), partName);
  context.tell?.({ target: `${id}/${part.name}${dryRun ? " (dry run)" : ""}` });
  const path = await directory.pathOf(id, AbortSignal.timeout(Math.ceil(context.timeoutMs)));
  const file = await readFile(path, "utf8");
  const key = await readTypedKey(components, { file, kitKey }, context);
  const backup = await openBackup(file, key, "kitKey");
  requireSigned(backup, signer);
  const { madeAt, mesh, node } = backup.about;
  const unconfirmed: Unconfirmed = new Map();
  const request = {
    secrets: await openWithKit(backup.content, key),
    suspects: backup.content.suspended[part.name] ?? [],
    ...passwords,
    kitKey: key.identity,
    calls: refusingUnconfirmed(dryRun ? calls : auditedCalls, unconfirmed),
    context: dryRun ? asDryRun(context) : context,
    origin: { meshId: mesh.id, node },
    successorOf: vouchedSuccessors(components, (id, name) => unconfirmed.set(id, name)),
  };
  const saved = savedDataOf(part, backup);
  const comparison = await part.compare(saved, request);
  const shown = (compared: PartComparison) => withShownNames(compared, part);
  const chosen =
    names === undefined && isFromBeforeTheft(components, backup)
      ? withoutUnsafe(
          shown(comparison),
          shown(await part.compare(saved, { ...request, stolen: true })),
          leftOutOf(part, backup).map((name) => part.shownNameOf?.(name) ?? name),
        )
      : choose(shown(comparison), names);
  if (!dryRun) for (const difference of chosen) if ("apply" in difference) difference.validate?.();
  const changes: Change[] = [];
  for (const difference of chosen.map((each) => withNamesakeAdvice(each, unconfirmed)))
    changes.push(await (dryRun ? checkDifference(difference, changes) : restoreDifference(difference)));
  return { madeAt, changes };
}

/** The dispatcher would skip the handler of a nested call, and with it the checks. */
function asDryRun({
  ifMatch: _ifMatch,
  isNested: _isNested,
  tell: _tell,
  ...context
}: CallContext): CallContext {
  return { ...context, idempotencyKey: undefined, isDryRun: true };
}

/** A part that finds no successor may keep the saved node's id. Such an object fails instead, and says what to do. */
function refusingUnconfirmed(
  calls: PartRestoreRequest["calls"],
  unconfirmed: Unconfirmed,
): PartRestoreRequest["calls"] {
  return {
    async call(definition, input, context) {
      for (const [id, name] of definition.effect === "read" ? [] : unconfirmed)
        if (JSON.stringify(input).includes(id))
          throw new MeshError("FAILED_PRECONDITION", namesakeAdvice(name));
      return calls.call(definition, input, context);
    },
  };
}

function withNamesakeAdvice(difference: Difference, unconfirmed: Unconfirmed): Difference {
  if (!("problem" in difference)) return difference;
  const { problem } = difference;
  const name = [...unconfirmed.values()].find((each) => mentions(problem, each));
  return name === undefined ? difference : { ...difference, problem: `${problem}. ${namesakeAdvice(name)}` };
}

function namesakeAdvice(name: string): string {
  return `The node ${name} is not the one in the backup, and no user has given it that name. If it replaces that node, run: pictl nodes update ${name} --name ${name}. Otherwise rename it`;
}

function mentions(text: string, name: string): boolean {
  return text.split(/[^\w-]+/).includes(name);
}

function withShownNames(
  { differences, names }: PartComparison,
  { shownNameOf = (name) => name }: BackupPart,
): PartComparison {
  return {
    names: names.map((name) => shownNameOf(name)),
    differences: differences.map((each) => ({ ...each, name: shownNameOf(each.name) })),
  };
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

/** Whether the keys were replaced after the backup, or one of its cards has turned out to be stolen. */
function isFromBeforeTheft(
  { documents, trust: { view } }: RestorePartComponents,
  { about, content }: OpenedBackup,
): boolean {
  if (content.backups.leftOut !== undefined) return true;
  if (about.mesh.id !== view.meshId)
    return documents.mesh.collection(restorationCollection).get(MESH)?.isAfterTheft === true;
  return content.nodes.some(
    ({ id }) => view.revocations.has(id) && view.revocations.get(id)?.retired === undefined,
  );
}

/** The names of the part's objects that the admin did not vouch for when replacing the keys. */
function leftOutOf({ name }: BackupPart, { content }: OpenedBackup): string[] {
  const prefix = `${name}/`;
  return (content.backups.leftOut ?? [])
    .filter((id) => id.startsWith(prefix))
    .map((id) => id.slice(prefix.length));
}

/** Holds back what the part would not restore after a theft, such as a tablet's key. */
function withoutUnsafe(
  all: PartComparison,
  afterTheft: PartComparison,
  leftOut: readonly string[],
): Difference[] {
  return all.differences.map((difference) => {
    const { change, name } = difference;
    const isSafe = afterTheft.differences.some((each) => each.name === name) && !leftOut.includes(name);
    const problem = `This backup is from before a theft, so the thief may have made this or have its key. Set it up again. If you trust it, run pictl backups restore-part with --names ${name}`;
    return isSafe || "problem" in difference ? difference : { name, change, problem };
  });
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

/** Runs the checks of a change. One that only lacks a password, or an object that is restored before it, stays planned. */
async function checkDifference(difference: Difference, earlier: readonly Change[]): Promise<Change> {
  if ("problem" in difference || lacksInput(difference)) return plannedChange(difference);
  try {
    const checked = await restoreDifference(difference);
    const { problem } = checked;
    const mayPass = ({ name, state }: Change) => state === "planned" && mentions(problem ?? "", name);
    if (problem !== null && !earlier.some(mayPass)) return checked;
  } catch (error) {
    if (!(error instanceof DryRunPassed)) throw error;
  }
  return plannedChange(difference);
}

function lacksInput({ validate }: Exclude<Difference, { readonly problem: string }>): boolean {
  try {
    validate?.();
    return false;
  } catch (error) {
    if (error instanceof MeshError) return true;
    throw error;
  }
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
