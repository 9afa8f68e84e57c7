import type { BackupPart } from "@pi-controller/feature/backup";
import { TestMesh } from "@pi-controller/feature/testing";
import { DAY_MS } from "@pi-controller/schema";
import { historyFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";
import type { Devices } from "../recording/sources.ts";
import { seedHours } from "../testing/seed.ts";
import { COUNT, START_MS, WORDING } from "../testing/test-node.ts";
import type { SavedHistory } from "./saved.ts";
// The feature imports this on first use, which takes real time, during which the virtual clock would run away.
import "./mesh-days.ts";

const noDevices: Devices = {
  get: () => undefined,
  list: () => [],
  stateOf: () => ({ status: "unknown", values: {} }),
  observe: () => () => {},
  watchLocal: () => () => {},
};

/** Starts nodes with the history feature. */
export async function startMesh(names: readonly string[]) {
  const mesh = new TestMesh({
    manifests: [manifest],
    startMs: START_MS,
    features: (context) => ({ history: historyFeature(context, { devices: noDevices, wording: WORDING }) }),
  });
  await mesh.add(...names);
  const pathsOf = (name: string) => mesh.peer(name).contextOf(manifest).paths;
  return {
    mesh,
    pathsOf,
    backupsAt: (name: string) =>
      mesh.peer(name).features.history.backupParts?.[0] as Required<BackupPart<SavedHistory>>,
    /** Gives a node two days of a device called `meter`, which has counted 1 in each hour. */
    seedMeter: async (name: string): Promise<void> => {
      const { history } = pathsOf(name);
      await mesh.stop(name);
      await seedHours(history, {
        columns: [{ ...COUNT, series: "meter" }],
        fromMs: START_MS - 2 * DAY_MS,
        toMs: START_MS,
        valueAt: () => ({ min: 0, value: 1, max: 1 }),
      });
      await mesh.start(name);
    },
  };
}
