// Rewrites the files of releases up to 0.4.0. The other modules here read what stays in shared documents, backups and the guard.
import type { MigrationContext } from "@pi-controller/feature/migration";
import { stateList, stateMap } from "@pi-controller/feature/state";
import * as z from "zod";
import type { manifest } from "../manifest.ts";
import { currentState } from "./saved-states.ts";
import { currentDevices } from "./stored-devices.ts";

/** An entry that cannot be read stays as it is. `snapshots.json` has not changed. */
export async function migrate({ state }: MigrationContext<typeof manifest>): Promise<void> {
  const definitions = state.open("definitions", stateList(z.unknown(), { field: "devices" }));
  const states = state.open("states", stateMap(z.unknown()));
  await definitions.load();
  await states.load();
  const { devices, unreadable } = currentDevices(definitions.all());
  if (definitions.exists()) await definitions.replace([...unreadable, ...devices]);
  const recordOf = (id: string) => devices.find((device) => device.id === id);
  if (states.exists())
    await states.replace(states.all().map(([id, saved]) => [id, currentState(saved, recordOf(id))]));
}
