import type { ReservationId } from "@pi-controller/hardware/schemas";
import type { SerialQueue } from "@pi-controller/runtime";
import type { MeshError } from "@pi-controller/schema";
import type { Limits, ResourceRules } from "../ledger/ledger.ts";
import type { PinOwnerComponents, PinOwnerOptions } from "./components.ts";
import type { Tokens } from "./granting/tokens.ts";
import type { Records } from "./records/records.ts";
import type { Registry } from "./registry.ts";
import type { PinChanges } from "./reporting/pin-changes.ts";
import type { Reservation } from "./reservation.ts";
import type { ActiveStops } from "./stopping/active-stops.ts";
import type { HardwareCalls } from "./writing/hardware-calls.ts";

/** The owner's state and callbacks, on which the services in `OwnerParts` are built. */
export interface BaseParts extends PinOwnerComponents, PinOwnerOptions {
  readonly registry: Registry;
  readonly records: Records;
  readonly stops: ActiveStops;
  readonly tokens: Tokens;
  readonly limits: Limits;
  readonly calls: HardwareCalls;
  readonly changes: PinChanges;
  /** Serialises changes, so that no decision is made while another is being carried out. */
  readonly queue: SerialQueue;
  /** The rules of this board. They depend on its drivers, so the hardware has to have started. */
  readonly rules: () => ResourceRules;
  /** Ids increase, because they order the queue. */
  readonly newId: () => ReservationId;
  /** Runs something in the queue of changes, without waiting for it. */
  readonly enqueue: (change: () => Promise<void>) => void;
  /** Call from the change queue when pins have become free. */
  readonly onFreed: () => Promise<void>;
  /** Schedules a retry after a hardware or disk failure. */
  readonly onUnfinished: () => void;
  /** Reports a fault in a pin that was working. */
  readonly onFault: (reservation: Reservation, error: MeshError) => void;
  /** Reports a background failure. */
  readonly onError: (error: unknown, what: string) => void;
}
