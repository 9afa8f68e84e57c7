// The lineages of the records that are not resources yet. No signature covers them.
import * as lineages from "@pi-controller/trust/lineage";

export { type Lineage, newWriter } from "@pi-controller/trust/lineage";

/** Spread it into a record's schema. A malformed lineage must not hide the record. */
export const lineageField = {
  lineage: lineages.lineageSchema.refine(lineages.isBounded).optional().catch(undefined),
};

export interface Edit {
  readonly version: number;
  readonly lineage?: lineages.Lineage | undefined;
}

/** @param replaced the edit that the writer has now, if any */
export function nextLineage(replaced: Edit | undefined, writer: string, version: number): lineages.Lineage {
  return lineages.nextLineage(replaced === undefined ? [] : [checked(replaced)], { writer, version });
}

/** Whether `edit` builds on `other`. If either has no lineage, that is unknown, and assumed. */
export function hasSeen(edit: Edit, other: Edit): boolean {
  const [one, seen] = [checked(edit), checked(other)];
  return (
    one.lineage === undefined || seen.lineage === undefined || lineages.hasSeen(one, lineages.editOf(seen))
  );
}

function checked(edit: Edit): Edit {
  return { version: edit.version, lineage: lineages.plausibleLineage(edit) };
}
