import type { RulesComponents } from "../ports.ts";

/** A thermostat or a triggered rule at work. It cannot be started a second time. */
export interface RunningRule {
  start(): void;
  stop(): void;
  /** Why it does not do its job right now. */
  problem(): string | undefined;
  /** The rule's current activity, for users. */
  activity(): string | undefined;
}

export interface EngineComponents extends RulesComponents {
  /** When this node's rules came back after a restart, by the monotonic clock. Minus infinity if it had none then. */
  readonly restartedMs: number;
  /** By output: the triggered rule that last fired at it. The node's rules share it, and going to `onStale` does not count. */
  readonly lastRuleOf: Map<string, string>;
  /** Looks for a chain by which the rule triggers itself, among the rules that are known now. */
  readonly findCycle: () => readonly string[] | undefined;
}
