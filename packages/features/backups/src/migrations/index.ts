import type { ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import { importOwnCopy } from "@pi-controller/feature/resources/migrations";
import { stateMap, stateValue } from "@pi-controller/feature/state";
import * as z from "zod";
import type { manifest } from "../manifest.ts";
import { formerSchedule } from "./schedule.ts";
import { migrateTargets } from "./targets.ts";

export { formerTargetFiles as formerFiles } from "./targets.ts";

const withPartsSchema = z.looseObject({ parts: z.record(z.string(), z.unknown()).optional() });

export async function migrate(context: ImportContext & MigrationContext<typeof manifest>): Promise<void> {
  const { ownEdits, state } = context;
  await migrateTargets(context);
  // This file stays, for a schedule without a signature.
  const file = state.open("schedule", stateMap(z.unknown()));
  await file.load();
  await importOwnCopy(ownEdits, "backup-schedule", formerSchedule, file.values());
  // A restore that the upgrade has interrupted.
  const pending = state.open("restored", stateValue(withPartsSchema));
  const restore = await pending.read();
  if (restore === undefined) return;
  await file.set("mesh", { schedule: restore["schedule"] });
  await pending.set(withMachines(restore));
  const sealed = state.open(
    "restoreContent",
    stateValue(z.looseObject({ layers: z.array(withPartsSchema) })),
  );
  const content = await sealed.read();
  if (content !== undefined) await sealed.set({ ...content, layers: content.layers.map(withMachines) });
}

/** The part `nodes` also was the list of machines. */
function withMachines(saved: z.infer<typeof withPartsSchema>): z.infer<typeof withPartsSchema> {
  const machines = saved.parts?.["nodes"];
  return machines === undefined ? saved : { ...saved, parts: { ...saved.parts, machines } };
}
