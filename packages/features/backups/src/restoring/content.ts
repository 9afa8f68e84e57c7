// The decrypted data that a restore works from.
import { openedSecretSchema } from "@pi-controller/feature/secrets";
import { type StateFormat, type StateValue, stateValue } from "@pi-controller/feature/state";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { AgeKey } from "../format/age.ts";
import { type OpenedBackup, openBackup } from "../format/backup-file.ts";
import { meshContentSchema, partsOf, savedPartsSchema, suspendedSchema } from "../format/mesh-content.ts";
import { signedSourceSchema } from "../records.ts";
import { openWithKit } from "../secrets/opening.ts";
import { UNRESTORED, unrestoredSchema } from "./unrestored.ts";

const layerSchema = z.object({
  origin: z.object({ meshId: z.string(), node: nodeIdSchema }),
  nodeNames: z.record(z.string(), z.string()),
  parts: savedPartsSchema,
  secrets: z.array(openedSecretSchema),
  suspended: suspendedSchema.optional(),
  leftOut: meshContentSchema.shape.backups.shape.leftOut.unwrap().optional(),
});
/** The content of one backup. A backup of a half-restored mesh holds the backup before it, which is a further layer. */
export type Layer = z.infer<typeof layerSchema>;

const restoreContentSchema = z.object({
  /** The id of the mesh that was founded from the backup. */
  mesh: z.string(),
  source: signedSourceSchema,
  /** Newest first. */
  layers: z.array(layerSchema),
  remarks: z.array(z.string()),
  /** An API token of the restoring admin, with which the node continues after a restart. */
  token: z.string(),
});
export type RestoreContent = z.infer<typeof restoreContentSchema>;

export const restoreContentFormat: StateFormat<RestoreContent, StateValue<RestoreContent>> = stateValue(
  restoreContentSchema,
);

/** Leaves out an inner backup that only an earlier kit opens. The restore then lists its steps as impossible. */
export async function layersOf({ about, content }: OpenedBackup, key: AgeKey): Promise<Layer[]> {
  const parts = partsOf(content);
  const { file, ...unrestored } = unrestoredSchema.safeParse(parts[UNRESTORED]).data ?? {};
  const layer: Layer = {
    origin: { meshId: about.mesh.id, node: about.node },
    nodeNames: Object.fromEntries(content.nodes.map(({ id, name }) => [id, name])),
    parts: file === undefined ? parts : { ...parts, [UNRESTORED]: unrestored },
    secrets: await openWithKit(content, key),
    suspended: content.suspended,
    leftOut: content.backups.leftOut,
  };
  const inner = file === undefined ? undefined : await openBackup(file, key).catch(() => undefined);
  return [layer, ...(inner === undefined ? [] : await layersOf(inner, key))];
}
