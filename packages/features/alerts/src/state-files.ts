import { stateMap } from "@pi-controller/feature/state";
import { storedChannelSchema } from "./channels/channel-store.ts";
import { savedStateSchema } from "./queue/alert-state.ts";

export const channelsFormat = stateMap(storedChannelSchema);
export const queueFormat = stateMap(savedStateSchema);
