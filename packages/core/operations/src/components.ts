import type { Documents } from "@pi-controller/document";
import type { Gossip, Network } from "@pi-controller/mesh";
import type { MeshNodes, UserEvidence } from "@pi-controller/procedures";
import type { Clock, Logger, Random } from "@pi-controller/runtime";
import type { StepAction } from "./step-action.ts";

/** Port: tells everybody that something has happened. */
export interface OperationEvents {
  emit(
    type: "operation.started" | "operation.cancelled" | "operation.ended",
    data: { readonly operation: string; readonly title: string; readonly state: string; readonly by: string },
    correlationId?: string,
  ): void;
}

export interface OperationsComponents {
  readonly network: Pick<Network, "self" | "request" | "handle">;
  readonly gossip: Gossip;
  readonly documents: Pick<Documents, "mesh" | "own" | "node">;
  readonly nodes: MeshNodes;
  readonly evidence: Pick<UserEvidence, "verifyIntent">;
  readonly events: OperationEvents;
  /** Wall clock, ms since 1970, that never lies before what is known to have happened. */
  readonly now: () => number;
  /** What features can do as steps; asked for by name, since they are made of operations themselves. */
  readonly action: (name: string) => StepAction | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}
