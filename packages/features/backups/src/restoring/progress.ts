// What is left of a restore. The user who runs it signs each change, so no member can drop or add a step.
import { hash } from "node:crypto";
import type { Step } from "@pi-controller/feature/recovery";
import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type { CallContext } from "@pi-controller/procedures";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import { recoveryStepSchema } from "@pi-controller/schema";
import * as z from "zod";
import { unsignedRestore } from "../migrations/restore-progress.ts";
import { type RestoreProgress, signedSourceSchema } from "../records.ts";

/** These keep each edit within the size limit of a document's records. */
const MAX_REMARKS = 80;
const MAX_TEXT_LENGTH = 700;

export const restoreProgress = defineResource({
  kind: "restore-progress",
  noun: "restore progress",
  ...setting({ verb: "list", resource: "backups" }, { verb: "update", resource: "backups" }),
  verbs: [],
  page: "backups",
  spec: z.object({
    /** Absent once the restore is dismissed. */
    source: signedSourceSchema.optional(),
    remarks: z.array(z.string()),
    /** The open steps, by the first byte of their id's hash. One edit could not hold those of a large mesh. */
    steps: z.record(z.string(), z.array(recoveryStepSchema)),
  }),
});
type Spec = z.infer<typeof restoreProgress.spec>;

export class Progress {
  readonly store: ResourceStore<Spec>;

  constructor(context: ResourceContext) {
    this.store = new ResourceStore<Spec>(context, restoreProgress, {
      parts: { maps: ["steps"] },
      // A finished restore needs no review.
      signedRecords: (standard) => ({
        list: async () => (this.unfinished() || this.store.isContested() ? standard.list() : []),
      }),
      backup: false,
    });
  }

  /** @returns undefined unless the mesh was restored, and no admin has dismissed that */
  current(): RestoreProgress | undefined {
    const spec = this.store.find()?.spec;
    if (spec === undefined) return unsignedRestore(this.store.context);
    const remaining = Object.values(spec.steps)
      .flat()
      .sort((one, other) => (one.id < other.id ? -1 : 1));
    return spec.source && { source: spec.source, remarks: spec.remarks, remaining };
  }

  /** @returns undefined unless a restore has steps left */
  unfinished(): RestoreProgress | undefined {
    const progress = this.current();
    return progress?.remaining.length === 0 ? undefined : progress;
  }

  /** Leaves out the steps that are done. @throws MeshError as `ResourceStore.edit` */
  save({ remaining = [], remarks = [], source }: Partial<RestoreProgress>, call: CallContext): Promise<void> {
    const open = remaining
      .filter(({ state }) => state !== "done")
      .map((step): Step => ({ ...step, problem: step.problem?.slice(0, MAX_TEXT_LENGTH) ?? null }));
    const steps = Object.fromEntries(Map.groupBy(open, ({ id }) => hash("sha256", id).slice(0, 2)));
    return this.store.save({ source, remarks: bounded(remarks), steps }, call);
  }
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
