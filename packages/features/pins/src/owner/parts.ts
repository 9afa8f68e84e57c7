import type { SerialQueue } from "@pi-controller/runtime";
import type { MeshError, ReservationId } from "@pi-controller/schema";
import type { Limits, ResourceRules } from "../ledger/ledger.ts";
import type { PinOwnerComponents, PinOwnerOptions } from "./components.ts";
import type { Tokens } from "./granting/tokens.ts";
import type { Endings } from "./leases/endings.ts";
import type { LeaseNotes } from "./leases/lease-notes.ts";
import type { Records } from "./records/records.ts";
import type { Registry } from "./registry.ts";
import type { PinChanges } from "./reporting/pin-changes.ts";
import type { Reservation } from "./reservation.ts";
import type { Safety } from "./stopping/safety.ts";
import type { StandingStops } from "./stopping/standing-stops.ts";
import type { HardwareCalls } from "./writing/hardware-calls.ts";
import type { Pins } from "./writing/pins.ts";

/** What the tasks of an owner share. A task that needs only a few of them picks those. */
export interface OwnerParts extends PinOwnerComponents, PinOwnerOptions {
  readonly registry: Registry;
  readonly records: Records;
  readonly stops: StandingStops;
  readonly tokens: Tokens;
  readonly limits: Limits;
  readonly calls: HardwareCalls;
  readonly changes: PinChanges;
  readonly pins: Pins;
  readonly safety: Safety;
  readonly endings: Endings;
  /** To be told when the end of a lease has changed. */
  readonly notes: LeaseNotes;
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
