import { stateMap } from "@pi-controller/feature/state";
import { savedStateSchema } from "./queue/alert-state.ts";

export const queueFormat = stateMap(savedStateSchema);
