import type { ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import { importOwnCopy } from "@pi-controller/feature/resources/migrations";
import { stateMap, stateValue } from "@pi-controller/feature/state";
import * as z from "zod";
import type { manifest } from "../manifest.ts";
import { formerSchedule } from "./schedule.ts";
import { migrateTargets } from "./targets.ts";

export { formerTargetFiles as formerFiles } from "./targets.ts";

export async function migrate(context: ImportContext & MigrationContext<typeof manifest>): Promise<void> {
  const { ownEdits, state } = context;
  await migrateTargets(context);
  // This file stays, for a schedule without a signature.
  const file = state.open("schedule", stateMap(z.unknown()));
  await file.load();
  await importOwnCopy(ownEdits, "backup-schedule", formerSchedule, file.values());
  // A restore that the upgrade has interrupted.
  const restore = await state.open("restored", stateValue(z.looseObject({ schedule: z.unknown() }))).read();
  if (restore !== undefined) await file.set("mesh", { schedule: restore.schedule });
}
