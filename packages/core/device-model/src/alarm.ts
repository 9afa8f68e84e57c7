import type { DeviceAlarm } from "./device.ts";

/** The alarm of a rule that has one, whether or not it is raised. */
export interface RuleAlarm extends Omit<DeviceAlarm, "since"> {
  /** The rule's display name. */
  readonly displayName: string | undefined;
  /** The node that raises it. */
  readonly node: string;
  /** The devices in its condition, whose readings its texts quote. */
  readonly devices: readonly string[];
  /** False while the rule is disabled or, as only its own node knows, suspended. */
  readonly isRunning: boolean;
  readonly raised: { readonly since: string; readonly text: string } | undefined;
  /** Why its condition cannot be checked, once that has lasted some minutes. */
  readonly problem: string | undefined;
}

/** The raised alarms of all nodes' rules, including those of nodes that are down. */
export interface MeshAlarms {
  /** By rule. */
  byRule(): ReadonlyMap<string, RuleAlarm>;
  /** By device, oldest first. */
  byDevice(): ReadonlyMap<string, DeviceAlarm[]>;
  /** Follows the nodes that are members now, so it suits short waits, or this node's own alarms. The result unsubscribes. */
  observe(listener: () => void): () => void;
}
