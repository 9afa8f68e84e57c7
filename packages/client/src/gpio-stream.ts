import type { GpioChange } from "@pi-controller/pins/contract";
import type { ProcedureStream, ProcedureStreamHandlers, ProcedureStreamStatus } from "./procedure-stream.ts";

export type GpioStream = ProcedureStream;
export type GpioStreamStatus = ProcedureStreamStatus;

/** When changes were coalesced, the last level of each pin is still among them. After each `live`, known levels may be stale. */
export type GpioStreamHandlers = ProcedureStreamHandlers<GpioChange>;
