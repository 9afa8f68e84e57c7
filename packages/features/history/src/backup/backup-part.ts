import type { Feature } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import type { IncomingRequest } from "@pi-controller/mesh";
import { implement } from "@pi-controller/procedures";
import { backgroundService, type Clock, RateLimiter } from "@pi-controller/runtime";
import { requireNoWait } from "@pi-controller/schema";
import type { MeshDaysComponents } from "./mesh-days.ts";
import { daysMethod, lostDaysMethod, restoreDays, type SavedHistory, savedHistorySchema } from "./saved.ts";

const meshDays = () => import("./mesh-days.ts");
const lostDays = () => import("./lost-days.ts");

/** History's part of a backup, and the peer requests that it needs. The code is loaded on first use. */
export function historyBackups(
  components: MeshDaysComponents & { readonly clock: Clock },
  onRestored: () => void,
): Required<Pick<Feature, "backupParts" | "procedures" | "services">> {
  const { clock, network } = components;
  // Each answer reads a whole file.
  const limiter = new RateLimiter({ burst: 60, perSecond: 0.2, maxSenders: 256 });
  const serve = (method: string, answer: (request: IncomingRequest) => Promise<Uint8Array>) =>
    network.handle(method, async (request) => {
      requireNoWait(limiter.take(request.from, clock.monotonic()), "Too many requests for history");
      return answer(request);
    });
  const part: BackupPart<SavedHistory> = {
    name: "history",
    description: "Daily values of devices and nodes, and the changes of doors and alarms",
    schema: savedHistorySchema,
    save: async () => (await meshDays()).collectDays(components),
    compare: async (saved, request) => (await meshDays()).compareDays(components, saved, request),
    restore: async (saved) => (await lostDays()).holdDays(components, saved),
    replaceNode: async ({ id }) => (await lostDays()).takeOverDays(components, id),
    forgetNode: async ({ id }) => (await lostDays()).releaseDays(components, id),
  };
  return {
    backupParts: [part],
    procedures: [
      implement(restoreDays, async (series) => {
        await (await import("./changes.ts")).restoreSeries(components, series);
        onRestored();
      }),
    ],
    services: [
      backgroundService("history for backups", (subscriptions) =>
        subscriptions.add(
          serve(daysMethod.name, async ({ payload }) => (await meshDays()).answerDays(components, payload)),
          serve(lostDaysMethod.name, async ({ payload }) =>
            (await lostDays()).answerLostDays(components, payload),
          ),
        ),
      ),
    ],
  };
}
