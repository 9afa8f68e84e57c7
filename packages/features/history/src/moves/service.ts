import type { MeshContext } from "@pi-controller/feature";
import { backgroundService, Reconciler, type Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { ChangeLog } from "../changes/change-log.ts";
import type { LocalHistory } from "../local-history.ts";
import type { Devices } from "../recording/sources.ts";

export const SERIES_METHOD = "history.series";

/** Where a device was until a time in ms since 1970. */
export interface FormerPlace {
  readonly node: NodeId;
  readonly name: string;
  readonly untilMs: number;
}

/** Port: the places from which the history of this node's devices has yet to be fetched. */
export interface FormerPlaces {
  list(): readonly { readonly device: string; readonly place: FormerPlace }[];
  forget(device: string, place: FormerPlace): Promise<void>;
}

export interface MovesComponents
  extends Pick<MeshContext, "clock" | "logger" | "membership" | "network" | "random"> {
  readonly changes: ChangeLog;
  readonly devices: Pick<Devices, "get" | "observe">;
  readonly formerPlaces: FormerPlaces | undefined;
  readonly history: LocalHistory;
}

const transfer = () => import("./transfer.ts");

/** Fetches the history of devices that were moved here or renamed, as soon as their former node answers. */
export function movedHistory(components: MovesComponents): Service {
  const { devices, formerPlaces, membership, network } = components;
  return backgroundService("history of moved devices", (subscriptions) => {
    const fetching = new Reconciler(components, {
      pass: async () => formerPlaces && (await transfer()).fetchAll(components, formerPlaces),
      failureMessage: "Could not fetch the history of a moved device; retrying",
      retry: { initialMs: 5_000, maximumMs: 600_000, jitterFraction: 0.2 },
    });
    const fetchIfDue = (): void => {
      if ((formerPlaces?.list().length ?? 0) > 0) fetching.trigger();
    };
    subscriptions.add(
      () => fetching.stop(),
      devices.observe(fetchIfDue),
      membership.observe(fetchIfDue),
      network.handle(SERIES_METHOD, async ({ payload }) =>
        (await transfer()).answerSeries(components, payload),
      ),
    );
    fetchIfDue();
  });
}
