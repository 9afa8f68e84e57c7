import type { MeshContext } from "@pi-controller/feature";
import type { State } from "@pi-controller/feature/state";
import type { NodeId } from "@pi-controller/schema";
import type { ChangeLog } from "../changes/change-log.ts";
import type { LocalHistory } from "../local-history.ts";
import type { Devices } from "../recording/sources.ts";

export const SERIES_METHOD = "history.series";
export const REPLICA_METHOD = "history.replica";
export const DAYS_CHANGED_METHOD = "history.days-changed";
export const ANSWER_WITHIN_MS = 60_000;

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
  extends Pick<MeshContext, "clock" | "logger" | "membership" | "network" | "random" | "timeZone"> {
  readonly changes: ChangeLog;
  readonly devices: Pick<Devices, "get" | "list" | "observe">;
  readonly formerPlaces: FormerPlaces | undefined;
  readonly history: LocalHistory;
  readonly state: State<"replicas">;
}
