import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import type { PinHardware } from "@pi-controller/hardware";
import type { UserEvidence } from "@pi-controller/procedures";
import type { Clock, Logger, Random, UnsyncedPage } from "@pi-controller/runtime";
import type { EventsOf, NodeId } from "@pi-controller/schema";
import type { manifest } from "../manifest.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import type { Seal, StoredAtStart } from "./records/sealing.ts";

export type GpioEventData = EventsOf<typeof manifest>;
export type GpioEventType = keyof GpioEventData;

/** Port: where the owner tells what happened. */
export interface GpioEvents {
  emit<Type extends GpioEventType>(
    type: Type,
    data: GpioEventData[Type],
    correlationId: string | undefined,
  ): void;
}

/** Why a node stops its outputs by itself. */
export type AlarmKind = "under-voltage" | "over-temperature";

export interface PinOwnerComponents {
  /** Started before the owner and stopped after it, by the code that made it. */
  readonly hardware: PinHardware;
  /** This node's own document: what is granted, and its stops. */
  readonly own: WritableDocument;
  /** Proves what this node wrote there itself, in all of its lives. */
  readonly seal: Seal;
  /** What its disk says, of the same document and seal; read at the start, if it was not before. */
  readonly stored: StoredAtStart;
  /** Whether this node had no documents when it started: then it takes grants back that others have kept for it. */
  readonly wasLost: () => boolean;
  /** Stops, quotas and policy of all nodes; read at the start, if they were not before. */
  readonly settings: AgreedSettings;
  /** Has values for pins whose owner was away. */
  readonly mesh: WritableDocument;
  /** The other nodes' own documents, for what tenants hold there. */
  readonly otherNodes: () => Iterable<{ readonly node: NodeId; readonly document: ReadonlyDocument }>;
  readonly events: GpioEvents;
  readonly evidence: Pick<UserEvidence, "verifyIntent">;
  /** @returns undefined when the mesh has no such user, or the user is disabled */
  readonly knowsUser: (userName: string) => { readonly userId: string | null } | undefined;
  readonly machineTime: MachineTime;
  /** Measures what the machine suffers from: asked at a start, before anything is driven, where outputs stop for it. */
  readonly alarms: () => Promise<readonly AlarmKind[]>;
  /** As `catchUpWithMesh`: called at a start, before outputs are restored. Left out by an owner without a mesh. */
  readonly catchUp?: (withinMs: number, signal: AbortSignal) => Promise<boolean>;
  /** Where renewed ends of leases and emergency stops survive this process; for this owner alone. */
  readonly leasePage: UnsyncedPage;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Wall clock in ms since 1970 that never lies before what is known to have happened: for ends over a reboot. */
  readonly trustedNow: () => number;
}

export interface PinOwnerOptions {
  readonly node: NodeId;
  /** Grows with each start: the first part of every token. */
  readonly bootEpoch: number;
}

/** Port: time of the machine, which goes on while this process is not there. */
export interface MachineTime {
  /** Another one after each start of the machine. */
  readonly bootId: string;
  /**
   * Monotonic since then, in ms with a fraction; the same clock for every process of the machine. Needs no `this`: it
   * is handed on alone.
   */
  readonly uptimeMs: () => number;
}
