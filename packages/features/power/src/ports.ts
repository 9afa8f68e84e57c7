// This feature's dependencies on other features. The peer connects them in `peer/src/wiring`.
import type { Step } from "@pi-controller/operations";
import type { CallAudit, CallContext, Requester } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { PowerAction } from "./contract/index.ts";

export interface PowerPorts {
  readonly pins: PinsPort;
  readonly clusters: ClustersPort;
  /** Sentences that say which of these nodes' devices go off and which come back, as far as the caller may see them. */
  readonly deviceRemarks: (
    nodes: readonly NodeId[],
    action: PowerAction,
    call: CallContext,
  ) => Promise<readonly string[]>;
  /** Without it, this node obeys no rule. */
  readonly rules?: RulesPort;
}

/** What a rule's signature allows. */
export interface RuleMandate {
  readonly author: Requester | undefined;
  /** False if the rule means all nodes. */
  readonly isNamed: boolean;
}

export interface RulesPort {
  /** @throws MeshError PERMISSION_DENIED unless a signed rule that runs on `from` has this action for this node */
  mandate(from: NodeId, rule: string, action: PowerAction): Promise<RuleMandate>;
  readonly audit: CallAudit;
}

/** A restart or shutdown that one of this node's rules has fired. */
export interface RuleOrder {
  readonly rule: string;
  readonly author: Requester | undefined;
  readonly action: PowerAction;
  /** Undefined for all. */
  readonly nodes: readonly NodeId[] | undefined;
  /** Whether a person has just pressed a button. */
  readonly isPressed: boolean;
  /** Aborts when the rule stops. */
  readonly signal: AbortSignal;
  /** Asked after each wait. */
  isWanted(): boolean;
  /** Says why a node is not going down yet. */
  onWait(reason: string): void;
  /** Says why a node stays on. It is called before this node goes down. */
  onFailure(reason: string): void;
}

/** This node's pins. */
export interface PinsPort {
  countReserved(): number;
  /** Puts outputs into their safe states, and refuses writes with `reason`. @throws MeshError if a pin cannot be made safe */
  pause(reason: string): Promise<void>;
  resume(): void;
}

export interface ClustersPort {
  /** @returns the id of the node's cluster; undefined if it is in none */
  clusterOf(node: NodeId): string | undefined;
  /** Counts the pods on this node. @throws if Kubernetes does not answer */
  countOwnPods(): Promise<number>;
  /** @returns undefined for a node that is in no cluster */
  planRestart(node: NodeId): ClusterSteps | undefined;
  /** @param goingOff all nodes that the same operation shuts down */
  planShutdown(node: NodeId, goingOff: ReadonlySet<NodeId>): ClusterSteps | undefined;
}

/** The steps that a cluster needs before and after one of its nodes goes down. */
export interface ClusterSteps {
  readonly before: readonly Step[];
  readonly after: readonly Step[];
  readonly remarks: readonly string[];
}
