import type { CatchUpLimits, ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import type { PinHardware } from "@pi-controller/hardware";
import type { BootOverlay, ReservationRecord } from "@pi-controller/hardware/schemas";
import type { UserEvidence } from "@pi-controller/procedures";
import type { Clock, Logger, Random, Unsubscribe, UnsyncedPage } from "@pi-controller/runtime";
import type { EventsOf, NodeId } from "@pi-controller/schema";
import type { PinLimits } from "../limits/pin-limits.ts";
import type { manifest } from "../manifest.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import type { Seal, StoredAtStart } from "./records/sealing.ts";

export type GpioEventData = EventsOf<typeof manifest>;
export type GpioEventType = keyof GpioEventData;

/** Port: publishes the owner's events. */
export interface GpioEvents {
  emit<Type extends GpioEventType>(
    type: Type,
    data: GpioEventData[Type],
    correlationId: string | undefined,
  ): void;
}

/** An alarm that can make a node stop its outputs automatically. */
export type AlarmKind = "under-voltage" | "over-temperature";

export interface PinOwnerComponents {
  /** Its creator starts it before the owner and stops it afterwards. */
  readonly hardware: PinHardware;
  /** The overlays of config.txt. Omitted if the pins are not on this machine's header. */
  readonly overlays?: (() => Promise<readonly BootOverlay[]>) | undefined;
  /** This node's own document, with its grants and stops. */
  readonly own: WritableDocument;
  /** Authenticates the records that this node wrote there, in any run. */
  readonly seal: Seal;
  /** The on-disk state of that document, with the same seal. Read at startup unless already read. */
  readonly stored: StoredAtStart;
  /** Whether this node started without its documents. If so, it recovers its grants from other nodes' copies. */
  readonly wasLost: () => boolean;
  /** Mesh-wide stops. Read at startup unless already read. */
  readonly settings: AgreedSettings;
  readonly pinLimits: Pick<PinLimits, "observePolicy" | "policy" | "powerBudget" | "quotaOf" | "settled">;
  /** Holds the deferred writes. */
  readonly mesh: WritableDocument;
  /** The other nodes' documents, for the tenants' usage there. */
  readonly otherNodes: () => Iterable<{ readonly node: NodeId; readonly document: ReadonlyDocument }>;
  readonly events: GpioEvents;
  /** Called when a stop was set or cleared and the outputs have followed, even if a full disk keeps that out of the documents. */
  readonly onStopsChanged?: () => void;
  readonly evidence: Pick<UserEvidence, "verifyIntent">;
  /** @returns undefined when the mesh has no such user, or the user is disabled */
  readonly knowsUser: (userName: string) => { readonly userId: string | null } | undefined;
  /** Omitted for an owner without a mesh. */
  readonly thefts?: {
    /** Whether a reservation's holder or credential has lost its access as stolen. */
    covers(record: ReservationRecord): boolean;
    observe(listener: () => void): Unsubscribe;
  };
  readonly machineTime: MachineTime;
  /**
   * Measures the current alarms. Called at startup before anything is driven, if the policy lets alarms stop outputs.
   */
  readonly alarms: () => Promise<readonly AlarmKind[]>;
  /** See `catchUpWithMesh`. Called at startup, before outputs are restored. Omitted for an owner without a mesh. */
  readonly catchUp?: (limits: CatchUpLimits, signal: AbortSignal) => Promise<boolean>;
  /** Asked at startup, after `catchUp`. Omitted for an owner without a mesh. */
  readonly checkCard?: () => CardCheck;
  /** Persists renewed lease deadlines and emergency stops. Exclusive to this owner. */
  readonly leasePage: UnsyncedPage;
  /** Raises the stored count of starts, so that the next run has a higher boot epoch. It is on disk when this resolves. */
  readonly saveBootEpoch: (epoch: number) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Unix time in ms, never earlier than any known event. Used for deadlines across a reboot. */
  readonly trustedNow: () => number;
}

/** Findings about the card that this node has started from. */
export interface CardCheck {
  /** Whether it is a copy that no other node has checked. */
  readonly isUnconfirmedCopy: boolean;
  /** Set if the card has turned out to be old. */
  readonly newerCopy: NewerCopy | undefined;
}

export interface PinOwnerOptions {
  readonly node: NodeId;
  /** Grows with each start. No token of this run has a lower epoch. */
  readonly bootEpoch: number;
}

/** Port: the machine's clock, which keeps running between runs of this process. */
export interface MachineTime {
  /** Changes with every boot. */
  readonly bootId: string;
  /** Monotonic time since boot in fractional ms, shared by all processes. Must not use `this`: it is passed unbound. */
  readonly uptimeMs: () => number;
}
