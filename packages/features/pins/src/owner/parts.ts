import type { BaseParts } from "./base-parts.ts";
import type { Endings } from "./leases/endings.ts";
import type { LeaseNotes } from "./leases/lease-notes.ts";
import type { ModeRecords } from "./records/mode-records.ts";
import type { Safety } from "./stopping/safety.ts";
import type { Pins } from "./writing/pins.ts";

/** Everything that an owner's tasks share. A task that needs only a few parts picks those. */
export interface OwnerParts extends BaseParts {
  readonly pins: Pins;
  readonly safety: Safety;
  readonly endings: Endings;
  readonly modes: ModeRecords;
  /** Notify this when a lease deadline changes. */
  readonly notes: LeaseNotes;
}
