import type { RulesComponents } from "../ports.ts";
import type { TimeTriggers } from "./time-triggers.ts";

/** A running thermostat or triggered rule. It cannot be started a second time. */
export interface RunningRule {
  start(): void;
  stop(): void;
  /** Forgets the error from its last firing. */
  clearFailure?(): void;
  /** Why it does not do its job right now. */
  problem(): string | undefined;
  /** The rule's current activity, for users. */
  activity(): string | undefined;
}

export interface EngineComponents extends RulesComponents {
  readonly times: Pick<TimeTriggers, "add" | "problem">;
  /** Looks for a chain by which the rule triggers itself, among the rules that are known now. */
  readonly findCycle: () => readonly string[] | undefined;
}

/** Why an output of a rule cannot be switched right now. */
export function outputProblem(
  { devices }: Pick<RulesComponents, "devices">,
  output: string,
): string | undefined {
  const { problem = "no reason given", reason, status } = devices.stateOf(output);
  if (status === "stopped") return `${output} is blocked by an emergency stop`;
  if (reason?.source === "old-card") return `${output} is held off: ${reason.text}`;
  return status === "failed" ? `${output} has failed: ${problem}` : undefined;
}
