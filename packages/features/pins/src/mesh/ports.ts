import type { Documents } from "@pi-controller/document";
import type { Network } from "@pi-controller/mesh";
import type { MeshNodes, Procedures } from "@pi-controller/procedures";
import type { Clock, Logger } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { GpioEvents } from "../owner/components.ts";
import type { ChangeFeed } from "../owner/reporting/change-ring.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";

/** What the use cases stand on. Each of them picks what it uses. */
export interface GpioUseCaseComponents {
  /** By which owners are asked, wherever they are: see `ownerProcedures`. */
  readonly procedures: Pick<Procedures, "call">;
  /** Of this node's pins. */
  readonly feed: ChangeFeed;
  readonly network: Pick<Network, "self">;
  readonly documents: Pick<Documents, "mesh" | "node">;
  /** What all nodes go by. */
  readonly settings: AgreedSettings;
  readonly nodes: MeshNodes;
  readonly events: GpioEvents;
  /** The believable time in ms since 1970. @param node as that one has it, for what it is to judge */
  readonly now: (node?: NodeId) => number;
  readonly clock: Clock;
  readonly logger: Logger;
}
