import type { Feature, FeatureContext, MeshContext } from "@pi-controller/feature";
import { implement } from "@pi-controller/procedures";
import { implementDownload } from "@pi-controller/procedures/download";
import { backgroundService } from "@pi-controller/runtime";
import { historyBackups } from "./backup/backup-part.ts";
import { ChangeLog } from "./changes/change-log.ts";
import type { Wording } from "./changes/text.ts";
import {
  correctDay,
  deleteHistory,
  exportDeviceChanges,
  exportDeviceHistory,
  exportNodeHistory,
  getDeviceHistory,
  getNodeHistory,
  listDeviceChanges,
  listHistory,
} from "./contract/index.ts";
import { LocalHistory } from "./local-history.ts";
import type { manifest } from "./manifest.ts";
import type { FormerPlaces } from "./moves/ports.ts";
import { historyReplicas, movedHistory, refreshReplica } from "./moves/service.ts";
import { savingProblems } from "./problems.ts";
import { type Devices, recordDevices, recordMetrics } from "./recording/sources.ts";
import { type PageFile, pageFile } from "./store/page-file.ts";

export interface HistoryPorts {
  readonly devices: Devices;
  readonly wording: Wording;
  readonly formerPlaces?: FormerPlaces;
  /** Tells a meter of this node about a corrected day, which is counted from 1970. */
  readonly correctMeter?: (name: string, day: number, total: number) => Promise<void>;
  /** `pageFile` by default. */
  readonly openFile?: (path: string) => PageFile;
}

const handlers = () => import("./handlers.ts");

/** Records this node's devices and metrics, and answers queries for the history of any node. */
export function historyFeature(
  context: MeshContext & Pick<FeatureContext<typeof manifest>, "paths" | "state">,
  { correctMeter, devices, formerPlaces, openFile = pageFile, wording }: HistoryPorts,
): Feature {
  const { clock, logger, nodes, paths, trust } = context;
  const history = new LocalHistory({ clock, logger, nodeClock: trust.clock, file: openFile(paths.history) });
  const changes = new ChangeLog({
    clock,
    history,
    logger,
    nodeClock: trust.clock,
    file: openFile(paths.changes),
  });
  const components = { ...context, changes, devices, formerPlaces, wording, history };
  const backups = historyBackups(components, () => refreshReplica(components));
  return {
    procedures: [
      implement(getDeviceHistory, async (query, call) =>
        (await handlers()).readDevice(components, query, call),
      ),
      implement(listDeviceChanges, async (query, call) =>
        (await handlers()).readChanges(components, query, call),
      ),
      implement(getNodeHistory, async (query) => (await handlers()).readNode(components, query)),
      implement(listHistory, async (_, call) => ({
        items: await (await handlers()).listDevices(components, call),
      })),
      implement(deleteHistory, async ({ name }) => (await handlers()).eraseDevice(components, name)),
      implement(correctDay, async (input, call) => {
        const { correct } = await import("./correct-day.ts");
        const result = await correct({ ...components, correctMeter }, input, call);
        refreshReplica(components);
        return result;
      }),
      ...backups.procedures,
    ],
    downloads: [
      implementDownload(exportDeviceHistory, async (query, call) =>
        (await handlers()).exportDevice(components, query, call),
      ),
      implementDownload(exportDeviceChanges, async (query, call) =>
        (await handlers()).exportChanges(components, query, call),
      ),
      implementDownload(exportNodeHistory, async (query, call) =>
        (await handlers()).exportNode(components, query, call),
      ),
    ],
    problems: { current: () => savingProblems(nodes, history.saveError ?? changes.saveError) },
    backupParts: backups.backupParts,
    handovers: async () => [(await import("./moves/replicas.ts")).metricsHandover(components)],
    onMetricsSample: recordMetrics(history.recorder),
    services: [
      history,
      changes,
      backgroundService("history sources", (subscriptions) =>
        subscriptions.add(recordDevices({ changes, history }, devices, nodes.self)),
      ),
      movedHistory(components),
      historyReplicas(components),
      ...backups.services,
    ],
  };
}
