import type { FeatureContext, MeshContext } from "@pi-controller/feature";
import type { ConflictSource, DeletionSource } from "@pi-controller/feature/conflicts";
import type { ProblemSource } from "@pi-controller/feature/problems";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { MeshEvent, NodeId } from "@pi-controller/schema";

export interface ProblemsPorts {
  /** The sources of all features, including this one's. */
  readonly sources: () => readonly ProblemSource[];
  readonly conflictSources: () => readonly ConflictSource[];
  readonly deletions: DeletionSource;
  readonly confirm: FeatureContext["confirm"];
  /** Calls back with the events of all features and nodes. */
  readonly observeEvents: (listener: (event: MeshEvent) => void) => Unsubscribe;
  /** The restart or shutdown that a node has announced, and not come back from. */
  readonly downtimeOf: (node: NodeId) => "restart" | "shutdown" | undefined;
}

export type ProblemsComponents = MeshContext & ProblemsPorts;
