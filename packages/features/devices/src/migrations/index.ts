// Rewrites the files of releases up to 0.4.0. The other modules here read what stays in shared documents, backups and the guard.
import type { FormerFile, ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import { importOwnCopy } from "@pi-controller/feature/resources/migrations";
import { stateList, stateMap } from "@pi-controller/feature/state";
import * as z from "zod";
import { changeResource } from "../changes/resource.ts";
import type { manifest } from "../manifest.ts";
import { reportRevocations } from "../report-revocations.ts";
import { currentApplied, formerChanges } from "./changes.ts";
import { formerRevocations } from "./revocations.ts";
import { currentState } from "./saved-states.ts";
import { currentDevices } from "./stored-devices.ts";

/** This node's copies of signed records. */
const COPIES = [
  { file: { name: "device-changes.json" }, kind: changeResource.kind, formerly: formerChanges },
  {
    file: { name: "report-url-revocations.json" },
    kind: reportRevocations.kind,
    formerly: formerRevocations,
  },
];
export const formerFiles: readonly FormerFile[] = COPIES.map(({ file }) => file);

export async function migrate(context: ImportContext & MigrationContext<typeof manifest>): Promise<void> {
  for (const { file, formerly, kind } of COPIES) {
    const records = context.openFormer(file, stateMap(z.unknown()));
    await records.load();
    await importOwnCopy(context.ownEdits, kind, formerly, records.values());
  }
  await migrateFiles(context);
}

/** An entry that cannot be read stays as it is. `snapshots.json` has not changed. */
export async function migrateFiles({ state }: MigrationContext<typeof manifest>): Promise<void> {
  const definitions = state.open("definitions", stateList(z.unknown(), { field: "devices" }));
  const states = state.open("states", stateMap(z.unknown()));
  await definitions.load();
  await states.load();
  const applied = state.open("appliedChanges", stateMap(z.unknown()));
  await applied.load();
  if (applied.exists())
    await applied.replace(applied.all().map(([key, entry]) => [key, currentApplied(entry)]));
  const { devices, unreadable } = currentDevices(definitions.all());
  if (definitions.exists()) await definitions.replace([...unreadable, ...devices]);
  const recordOf = (id: string) => devices.find((device) => device.id === id);
  if (states.exists())
    await states.replace(states.all().map(([id, saved]) => [id, currentState(saved, recordOf(id))]));
}
