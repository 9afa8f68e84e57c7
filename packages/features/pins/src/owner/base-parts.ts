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
import type { StandingStops } from "./stopping/standing-stops.ts";
import type { HardwareCalls } from "./writing/hardware-calls.ts";

/** The owner's state and callbacks, on which the services in `OwnerParts` are built. */
export interface BaseParts extends PinOwnerComponents, PinOwnerOptions {
  readonly registry: Registry;
  readonly records: Records;
  readonly stops: StandingStops;
  readonly tokens: Tokens;
  readonly limits: Limits;
  readonly calls: HardwareCalls;
  readonly changes: PinChanges;
  /** The queue of changes: no decision is made while another one is being carried out. */
  readonly queue: SerialQueue;
  /** The rules of this board. They depend on its drivers, so the hardware has to have started. */
  readonly rules: () => ResourceRules;
  /** Ids rise: that is the order in line. */
  readonly newId: () => ReservationId;
  /** Runs something in the queue of changes, without waiting for it. */
  readonly enqueue: (change: () => Promise<void>) => void;
  /** Pins have become free. To be called in the queue of changes. */
  readonly onFreed: () => Promise<void>;
  /** Hardware or disk did not do something, which is to be tried again. */
  readonly onUnfinished: () => void;
  /** A pin that did what it should does not any more. */
  readonly onFault: (reservation: Reservation, error: MeshError) => void;
  /** Something in the background failed. */
  readonly onError: (error: unknown, what: string) => void;
}
