import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { WritableDocument } from "@pi-controller/document";
import { isOpen, type Step } from "@pi-controller/feature/recovery";
import { MESH, type RestoreProgress, restoreProgressCollection, restoreStepsCollection } from "../records.ts";

/** These keep the record within the size limit of a document's records. */
const MAX_REMARKS = 80;
const MAX_TEXT_LENGTH = 700;

/**
 * Stores the progress and the open steps in one write.
 *
 * @param progress undefined deletes it
 */
export async function storeProgress(
  mesh: WritableDocument,
  progress: RestoreProgress | undefined,
  steps: readonly Step[],
): Promise<void> {
  const open = steps
    .filter(isOpen)
    .map((step) => ({ ...step, problem: step.problem && shortened(step.problem) }));
  const ids = new Set(open.map(({ id }) => id));
  await mesh.transact((transaction) => {
    const stored = new Map(transaction.all(restoreStepsCollection).map((step) => [step.id, step]));
    for (const id of stored.keys())
      if (!ids.has(id)) transaction.delete(restoreStepsCollection, hash("sha256", id));
    for (const step of open) {
      if (!isDeepStrictEqual(stored.get(step.id), step))
        transaction.put(restoreStepsCollection, hash("sha256", step.id), step);
    }
    if (progress === undefined) transaction.delete(restoreProgressCollection, MESH);
    else
      transaction.put(restoreProgressCollection, MESH, { ...progress, remarks: bounded(progress.remarks) });
  });
}

function bounded(remarks: readonly string[]): string[] {
  const all = [...new Set(remarks.flatMap(inPieces))];
  return all.length <= MAX_REMARKS ? all : [...all.slice(0, MAX_REMARKS), "Further remarks were left out."];
}

/** A list, such as that of the secrets to change, goes on in the next remark instead of losing its end. */
function inPieces(text: string): string[] {
  if (text.length <= MAX_TEXT_LENGTH) return [text];
  const end = text.lastIndexOf("; ", MAX_TEXT_LENGTH - 1) + 1 || MAX_TEXT_LENGTH;
  return [text.slice(0, end), ...inPieces(text.slice(end).trimStart())];
}

function shortened(text: string): string {
  return text.slice(0, MAX_TEXT_LENGTH);
}
