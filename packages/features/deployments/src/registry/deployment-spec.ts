import { sha256Schema } from "@pi-controller/schema";
import * as z from "zod";

/** A deployment's record. Every peer loads this schema, so it has only the fields that identify an entry. */
export const deploymentSpecSchema = z.strictObject({
  name: z.string().max(256),
  /** The latest revision or deletion. */
  entry: z.looseObject({ kind: z.enum(["revision", "deletion"]), number: z.int().min(1), id: z.string() }),
  /** The digests of the edits whose entries clusters may still need, oldest first. A migrated record has no list. */
  earlier: z.array(sha256Schema).optional(),
  /** Every cluster that the deployment has used. */
  clusters: z.array(z.string()),
});
export type DeploymentSpec = z.output<typeof deploymentSpecSchema>;
