import type { Feature } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { implement } from "@pi-controller/procedures";
import { backgroundService, type Clock, RateLimiter } from "@pi-controller/runtime";
import { requireNoWait } from "@pi-controller/schema";
import type { MeshDaysComponents } from "./mesh-days.ts";
import { daysMethod, restoreDays, type SavedHistory, savedHistorySchema } from "./saved.ts";

const meshDays = () => import("./mesh-days.ts");
const changes = () => import("./changes.ts");

/** History's part of a backup, and the peer request that it needs. The code is loaded on first use. */
export function historyBackups(
  components: MeshDaysComponents & { readonly clock: Clock },
  onRestored: () => void,
): Required<Pick<Feature, "backupParts" | "procedures" | "services">> {
  const { clock, network } = components;
  // Each answer reads a whole file.
  const limiter = new RateLimiter({ burst: 60, perSecond: 0.2, maxSenders: 256 });
  const part: BackupPart<SavedHistory> = {
    name: "history",
    description: "Daily values of devices and nodes, and the changes of doors and alarms",
    schema: savedHistorySchema,
    save: async () => (await meshDays()).collectDays(components),
    compare: async (saved, request) => (await meshDays()).compareDays(components, saved, request),
    takeOver: (saved) =>
      saved.map((series) => ({
        key: series.device ?? "",
        title: `History of ${series.device ?? series.nodeName}`,
        run: async () => (await changes()).restoreSeries(components, series),
      })),
  };
  return {
    backupParts: [part],
    procedures: [
      implement(restoreDays, async (series) => {
        await (await changes()).restoreSeries(components, series);
        onRestored();
      }),
    ],
    services: [
      backgroundService("history for backups", (subscriptions) =>
        subscriptions.add(
          network.handle(daysMethod.name, async ({ from, payload }) => {
            requireNoWait(limiter.take(from, clock.monotonic()), "Too many requests for history");
            return (await meshDays()).answerDays(components, payload);
          }),
        ),
      ),
    ],
  };
}
