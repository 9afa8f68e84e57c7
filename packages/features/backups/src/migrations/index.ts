import type { MigrationContext } from "@pi-controller/feature/migration";
import { stateMap } from "@pi-controller/feature/state";
import * as z from "zod";
import type { manifest } from "../manifest.ts";

/** Release 0.1.0 kept the schedule without its signature. */
const keptScheduleSchema = z.looseObject({ version: z.int(), signature: z.string().default("") });

export async function migrate({ state }: MigrationContext<typeof manifest>): Promise<void> {
  const file = state.open("schedule", stateMap(z.unknown()));
  await file.load();
  for (const [key, entry] of file.all())
    await file.set(key, keptScheduleSchema.safeParse(entry).data ?? entry);
}
