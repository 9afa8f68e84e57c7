import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource, withLostEdits } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";

const signedSchedule = formerSource(
  "signed-backup-schedule",
  () =>
    z.object({
      schedule: z.object({ everyHours: z.int().nullable(), keep: z.int() }),
      version: z.int(),
      signature: z.string().min(1),
      lineage: z.unknown().optional(),
    }),
  ({ schedule, ...record }) => ({
    ...record,
    name: "backup-schedule",
    key: "mesh",
    content: schedule,
    digest: hash("sha256", canonicalJson({ kind: "backup schedule", schedule, version: record.version })),
  }),
);

export const formerSchedule: Formerly = { sources: withLostEdits(signedSchedule) };
