import { stateMap } from "@pi-controller/feature/state";
import { anyStoredChannelSchema } from "./compat/stored-channel.ts";
import { savedStateSchema } from "./queue/alert-state.ts";

export const channelsFormat = stateMap(anyStoredChannelSchema);
export const queueFormat = stateMap(savedStateSchema);
