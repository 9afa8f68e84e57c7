import type { ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import { importOwnCopy } from "@pi-controller/feature/resources/migrations";
import { stateMap } from "@pi-controller/feature/state";
import * as z from "zod";
import type { manifest } from "../manifest.ts";
import { formerSchedule } from "./schedule.ts";

/** The file stays, for a schedule without a signature. */
export async function migrate({
  ownEdits,
  state,
}: ImportContext & MigrationContext<typeof manifest>): Promise<void> {
  const file = state.open("schedule", stateMap(z.unknown()));
  await file.load();
  await importOwnCopy(ownEdits, "backup-schedule", formerSchedule, file.values());
}
