import { type Step, stepId, UNLISTED } from "@pi-controller/feature/recovery";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { rekeyStatusSchema } from "../contract/index.ts";
import { savedPartsSchema, suspendedSchema } from "../format/mesh-content.ts";

/** What is left of a replacement of the keys. Only the node that began it has this. */
const progressSchema = z.object({
  ...rekeyStatusSchema.pick({ startedAt: true, remaining: true, tasks: true }).shape,
  nodes: z.array(z.object({ id: nodeIdSchema, name: z.string(), isChosen: z.boolean() })),
  /** The data of the parts that `remaining` refers to. It may contain secrets. */
  parts: savedPartsSchema,
  suspended: suspendedSchema.optional(),
});
export type Progress = z.infer<typeof progressSchema>;

/** Stores the progress under the id of the new mesh. */
export const progressFormat: StateFormat<Progress, StateMap<Progress>> = stateMap(progressSchema);

/** Drops the items whose steps are done, with their data, and notes why the others have failed. An item's id is that of its step. */
export function withSteps(progress: Progress, steps: readonly Step[]): Progress {
  const byId = new Map(steps.map((step) => [step.id, step]));
  const remaining = progress.remaining.flatMap((item) => {
    const step = byId.get(item.id);
    const ofWholePart = byId.get(stepId({ name: item.kind }, UNLISTED));
    return step?.state === "done" ? [] : { ...item, problem: (ofWholePart ?? step)?.problem ?? null };
  });
  const parts = Object.entries(progress.parts).filter(([name]) =>
    remaining.some(({ kind }) => kind === name),
  );
  return { ...progress, remaining, parts: Object.fromEntries(parts) };
}
