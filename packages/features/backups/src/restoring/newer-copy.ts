// Restores what a node has kept aside after it started from an old card.
import type { MeshContext } from "@pi-controller/feature";
import { type ComparablePart, type PartRestoreRequest, restorableParts } from "@pi-controller/feature/backup";
import {
  inRecoveryOrder,
  partSource,
  RecoveryRun,
  type RecoveryRunComponents,
  stepId,
  UNLISTED,
} from "@pi-controller/feature/recovery";
import type { CallContext } from "@pi-controller/procedures";
import { parseInput } from "@pi-controller/schema";
import type { OldCardChange, OldCardRestore } from "../contract/index.ts";
import type { SavedParts } from "../format/mesh-content.ts";
import { invalid, plannedChange, type RestorePartComponents } from "../restore-part.ts";

/** The user is waiting for the answer. */
const RETRY_DELAYS_MS = [250];

export interface NewerCopyComponents
  extends Pick<MeshContext, "nodes" | "trust">,
    Pick<RestorePartComponents, "auditedCalls" | "parts">,
    RecoveryRunComponents {}

/** The copy stays until it is dismissed, so no progress is stored. @throws MeshError INVALID_ARGUMENT naming `part` or `names` */
export async function restoreNewerCopy(
  components: NewerCopyComponents,
  { dryRun, names, node, part: wanted, saved }: OldCardRestore & { readonly saved: SavedParts },
  context: CallContext,
): Promise<OldCardChange[]> {
  const { auditedCalls: calls, nodes, parts, trust } = components;
  const offered = inRecoveryOrder(restorableParts(parts())).filter(({ name }) => Object.hasOwn(saved, name));
  const chosen = offered.filter(({ name }) => (wanted ?? name) === name);
  if (chosen.length === 0)
    throw invalid("part", `must be one of ${offered.map(({ name }) => name).join(", ")}`);
  const request: PartRestoreRequest = {
    calls,
    // A repeated step must not get the remembered answer of its first attempt.
    context: { ...context, idempotencyKey: undefined },
    occasion: "old-card",
    origin: { meshId: trust.view.meshId, node },
    successorOf: (saved) => nodes.all().find((member) => member === saved),
  };
  const changes = await plannedChanges(chosen, { names, saved }, request);
  if (dryRun) return changes;
  const ids = changes.map(({ name, part }) => stepId({ name: part }, name));
  const sources = chosen.map((part) => partSource(part, { ids, request, saved }));
  const run = new RecoveryRun(components, { sources, retryDelaysMs: RETRY_DELAYS_MS });
  await run.run();
  const problems = new Map(run.steps.map(({ id, problem }) => [id, problem]));
  return changes.map((change) => {
    const problemOf = (key: string) => problems.get(stepId({ name: change.part }, key));
    const problem = problemOf(change.name) ?? problemOf(UNLISTED) ?? null;
    return { ...change, problem, state: problem === null ? "done" : "impossible" };
  });
}

async function plannedChanges(
  parts: readonly ComparablePart[],
  { names, saved }: Pick<OldCardRestore, "names"> & { readonly saved: SavedParts },
  request: PartRestoreRequest,
): Promise<OldCardChange[]> {
  const known: string[] = [];
  const changes: OldCardChange[] = [];
  for (const part of parts) {
    const comparison = await part.compare(parseInput(part.schema, saved[part.name], part.name), request);
    known.push(...comparison.names);
    for (const each of comparison.differences) changes.push({ part: part.name, ...plannedChange(each) });
  }
  const unknown = names?.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw invalid("names", `must be in the newer copy, which does not contain ${unknown}`);
  return changes.filter(({ name }) => names?.includes(name) ?? true);
}
