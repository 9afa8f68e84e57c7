import type { Documents } from "@pi-controller/document";
import type { Gossip, Network } from "@pi-controller/mesh";
import type { MeshNodes, UserEvidence } from "@pi-controller/procedures";
import type { Clock, Logger, Random } from "@pi-controller/runtime";
import type { EventsOf } from "@pi-controller/schema";
import type { manifest } from "./manifest.ts";
import type { StepAction } from "./step-action.ts";

type OperationEventData = EventsOf<typeof manifest>;

/** Port: publishes events to the mesh. */
export interface OperationEvents {
  emit<Type extends keyof OperationEventData>(
    type: Type,
    data: OperationEventData[Type],
    correlationId?: string,
  ): void;
}

export interface OperationsComponents {
  readonly network: Pick<Network, "self" | "request" | "handle">;
  readonly gossip: Gossip;
  readonly documents: Pick<Documents, "mesh" | "own" | "node">;
  /** Resolves once the documents have what the mesh decided while this node was off, or the wait for that is over. */
  readonly caughtUp: Promise<void>;
  readonly nodes: MeshNodes;
  readonly evidence: Pick<UserEvidence, "verifyIntent">;
  readonly events: OperationEvents;
  /** Unix time in ms; never earlier than any event that this peer knows of. */
  readonly now: () => number;
  /** See `NodeClock.retentionNow`. */
  readonly retentionNow: () => number;
  /** Looks up a feature's step action. A function, because features are created after the operations. */
  readonly action: (name: string) => StepAction | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}
