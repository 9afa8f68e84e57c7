import type { Feature, MeshContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { implement } from "@pi-controller/procedures";
import { implementDownload } from "@pi-controller/procedures/download";
import { backgroundService, RateLimiter } from "@pi-controller/runtime";
import { requireNoWait } from "@pi-controller/schema";
import { DAYS_METHOD, restoreDays, type SavedHistory, savedHistorySchema } from "./backup/saved.ts";
import {
  deleteHistory,
  exportDeviceHistory,
  exportNodeHistory,
  getDeviceHistory,
  getNodeHistory,
  listHistory,
} from "./contract/index.ts";
import { LocalHistory } from "./local-history.ts";
import { type Devices, recordDevices, recordMetrics } from "./recording/sources.ts";
import { pageFile } from "./store/page-file.ts";

export interface HistoryPorts {
  readonly devices: Devices;
}

export interface HistoryOptions {
  /** The history file. */
  readonly path: string;
}

const handlers = () => import("./handlers.ts");
const meshDays = () => import("./backup/mesh-days.ts");

/** Records this node's devices and metrics, and answers queries for the history of any node. */
export function historyFeature(
  context: MeshContext,
  { devices }: HistoryPorts,
  { path }: HistoryOptions,
): Feature {
  const { clock, logger, network, nodes, trust } = context;
  const history = new LocalHistory({ clock, logger, nodeClock: trust.clock, file: pageFile(path) });
  const components = { ...context, devices, history };
  // Each answer reads the whole file.
  const daysLimiter = new RateLimiter({ burst: 60, perSecond: 0.2, maxSenders: 256 });
  const backupPart: BackupPart<SavedHistory> = {
    name: "history",
    description: "Daily values from the history of devices and nodes",
    schema: savedHistorySchema,
    save: async () => (await meshDays()).collectDays(components),
    compare: async (saved, request) => (await meshDays()).compareDays(components, saved, request),
  };
  return {
    procedures: [
      implement(getDeviceHistory, async (query, call) =>
        (await handlers()).readDevice(components, query, call),
      ),
      implement(getNodeHistory, async (query) => (await handlers()).readNode(components, query)),
      implement(listHistory, async (_, call) => ({
        items: await (await handlers()).listDevices(components, call),
      })),
      implement(deleteHistory, async ({ name }) => (await handlers()).eraseDevice(components, name)),
      implement(restoreDays, async (series) => (await import("./backup/days.ts")).fillDays(history, series)),
    ],
    downloads: [
      implementDownload(exportDeviceHistory, async (query, call) =>
        (await handlers()).exportDevice(components, query, call),
      ),
      implementDownload(exportNodeHistory, async (query, call) =>
        (await handlers()).exportNode(components, query, call),
      ),
    ],
    backupParts: [backupPart],
    onMetricsSample: recordMetrics(history.recorder),
    services: [
      history,
      backgroundService("history sources", (subscriptions) =>
        subscriptions.add(
          recordDevices(history.recorder, devices, nodes.self),
          network.handle(DAYS_METHOD, async ({ from }) => {
            requireNoWait(daysLimiter.take(from, clock.monotonic()), "Too many requests for history");
            return (await meshDays()).answerDays(components);
          }),
        ),
      ),
    ],
  };
}
