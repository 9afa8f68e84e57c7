import type { Gateway } from "@pi-controller/access";
import type { Clusters } from "@pi-controller/clusters";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { ReplacementContext } from "@pi-controller/nodes";
import type { NodeId } from "@pi-controller/schema";

export interface Ports {
  /** Calls through the gateway, so that each change is authorized and audited. */
  readonly calls: FeatureContext["calls"];
  readonly clusters: Pick<Clusters, "find" | "recordOf">;
  readonly gateway: Pick<Gateway, "authenticate" | "contextOf">;
  readonly features: () => readonly Feature[];
}

export type Context = ReplacementContext & Pick<FeatureContext, "boardOf">;

export interface HandoverComponents extends Context, Ports {
  readonly isSignedThrough: (signature: string, node: NodeId) => boolean;
}
