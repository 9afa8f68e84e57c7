import {
  gpioPolicySchema,
  gpioQuotaSchema,
  holderSchema,
  reservationRequestSchema,
} from "@pi-controller/hardware/schemas";
import { displayNameSchema, nodeIdSchema, nodeNameSchema, typedLabelsSchema } from "@pi-controller/schema";
import * as z from "zod";
import { backupScheduleSchema, kitViewSchema } from "../contract/backup.ts";

export const savedNodeSchema = z.object({
  id: nodeIdSchema,
  name: nodeNameSchema,
  displayName: displayNameSchema.optional(),
  labels: typedLabelsSchema,
  model: z.string().max(200).nullable(),
});
export type SavedNode = z.infer<typeof savedNodeSchema>;

/** What its holder would ask for to have it again. Those that end by themselves have ended by the time of a restore. */
export const savedReservationSchema = z.object({
  ...reservationRequestSchema.omit({ waitMs: true, preempt: true }).shape,
  holder: holderSchema,
});
export type SavedReservation = z.infer<typeof savedReservationSchema>;

/** All of a mesh that a backup has: `mesh.json` in it. */
export const meshContentSchema = z.object({
  /** Users, roles and API tokens, each as it was signed; for the security package to verify. */
  statements: z.array(z.unknown()),
  quotas: z.array(gpioQuotaSchema),
  policy: gpioPolicySchema,
  nodes: z.array(savedNodeSchema),
  reservations: z.array(savedReservationSchema),
  /** Records as clusters keep them. */
  clusters: z.array(z.record(z.string(), z.unknown())),
  backups: z.object({ kit: kitViewSchema, schedule: backupScheduleSchema }),
});
export type MeshContent = z.infer<typeof meshContentSchema>;
