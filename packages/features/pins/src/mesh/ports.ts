import type { Documents } from "@pi-controller/document";
import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import type { Network } from "@pi-controller/mesh";
import type { MeshNodes, Procedures } from "@pi-controller/procedures";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { GpioEvents } from "../owner/components.ts";
import type { ChangeFeed } from "../owner/reporting/change-ring.ts";
import type { StandingStop } from "../owner/stopping/active-stops.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import type { StopConfirmations } from "./stop-confirmations.ts";

/** The dependencies of the use cases. Each picks those that it needs. */
export interface GpioUseCaseComponents {
  /** Calls the owners of pins, here or on other nodes: see `ownerProcedures`. */
  readonly procedures: Pick<Procedures, "call">;
  /** Changes of this node's pins. */
  readonly feed: ChangeFeed;
  readonly network: Pick<Network, "self">;
  readonly documents: Pick<Documents, "mesh" | "node">;
  /** The mesh-wide stops. */
  readonly settings: AgreedSettings;
  readonly confirmations: Pick<StopConfirmations, "announce" | "announceCleared" | "unconfirmed">;
  /** This node's active stops that are in no document yet. */
  readonly unpublishedStops?: () => readonly StandingStop[];
  /** This node's own active stops; undefined until the owner of its pins exists. */
  readonly ownStops?: () => readonly EmergencyStop[] | undefined;
  readonly nodes: MeshNodes;
  readonly events: GpioEvents;
  /** The mesh's wall clock, in ms since 1970. @param node returns that node's time instead, for values that it will check */
  readonly now: (node?: NodeId) => number;
  readonly clock: Clock;
  readonly logger: Logger;
}
