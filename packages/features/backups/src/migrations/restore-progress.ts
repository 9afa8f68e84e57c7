// The progress of a restore that 0.4.0 or earlier began. It counts until a user continues or dismisses that restore.
import { defineCollection } from "@pi-controller/document";
import type { ResourceContext } from "@pi-controller/feature/resources";
import { recoveryStepSchema } from "@pi-controller/schema";
import * as z from "zod";
import { MESH, type RestoreProgress, signedSourceSchema } from "../records.ts";

const backup = { part: "unrestored" } as const;
const schema = z.object({ source: signedSourceSchema, remarks: z.array(z.string()) });
const progressCollection = defineCollection({ name: "restore-progress", backup, schema });
const stepsCollection = defineCollection({ name: "restore-steps", backup, schema: recoveryStepSchema });

/** A mesh that was founded later ignores these records, because any member can write them. */
export function unsignedRestore({
  documents: { mesh },
  trust,
}: ResourceContext): RestoreProgress | undefined {
  const progress = mesh.collection(progressCollection).get(MESH);
  if (progress === undefined || trust.view.foundingFormat !== undefined) return undefined;
  const steps = mesh.collection(stepsCollection).all();
  return { ...progress, remaining: steps.toSorted((one, other) => (one.id < other.id ? -1 : 1)) };
}
