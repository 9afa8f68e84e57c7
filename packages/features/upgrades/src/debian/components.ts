import type { FeatureContext } from "@pi-controller/feature";
import type { Step, StepContext } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import type { DeviceRemarksPort } from "../device-remarks.ts";
import type { HoldWatchComponents } from "../hold-watch.ts";
import type { manifest } from "../manifest.ts";
import type { UpgradeClient } from "../root/index.ts";
import type { debianActions } from "./root/index.ts";
import type { Windows } from "./window/windows.ts";

export interface ClusterSteps {
  readonly before: readonly Step[];
  readonly after: readonly Step[];
  readonly remarks: readonly string[];
}

export interface ClustersPort {
  /** The steps that a cluster needs around a node's downtime. @returns undefined for a node that is in no cluster */
  planRestart(node: NodeId): ClusterSteps | undefined;
  /** The actions that those steps name. */
  readonly restartActions: readonly string[];
}

export interface PowerPort {
  /** Makes this node's outputs safe, and restarts it. @throws StepFailure if it stays on */
  readonly restartInStep: (context: StepContext) => Promise<void>;
  readonly protectedNodes: () => Promise<ReadonlyMap<NodeId, string>>;
}

export interface DebianUpdatesPorts extends DeviceRemarksPort, Pick<HoldWatchComponents, "watchPackages"> {
  readonly clusters: ClustersPort;
  readonly power: PowerPort;
}

export interface DebianComponents extends FeatureContext<typeof manifest>, DebianUpdatesPorts {
  readonly root: Pick<UpgradeClient, keyof typeof debianActions>;
  readonly windows: Windows;
}
