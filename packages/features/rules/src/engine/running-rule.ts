import { activeBlocks, type Onset } from "@pi-controller/device-model";
import type { Formulas } from "@pi-controller/device-model/formula-input";
import type { OutcomeType, RuleSpec } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import type { ConditionTracker } from "./condition-tracker.ts";
import type { Past } from "./past.ts";
import type { RuleSnapshot } from "./snapshot.ts";
import type { TimeTriggers } from "./time-triggers.ts";

/** A running thermostat, triggered rule or standing rule. It cannot be started a second time. */
export interface RunningRule {
  readonly condition?: ConditionTracker | undefined;
  start(past: Past): void;
  snapshot?(): RuleSnapshot;
  /** All of its formulas, whose averages outlast a restart. */
  formulas?(): readonly Formulas[];
  /** Called before `stop` if the next peer is to carry on. */
  beforeRestart?(): void;
  stop(): void;
  /** Forgets the error from its last firing. */
  clearFailure?(): void;
  /** Why it does not do its job right now. */
  problem(): string | undefined;
  /** Why its restart or shutdown has not begun yet. */
  delay?(): string | undefined;
  /** Why it cannot read one of its devices right now. */
  lostInput(): string | undefined;
  /** The rule's current activity, for users. */
  activity(): string | undefined;
}

export interface EngineComponents extends RulesComponents {
  readonly times: Pick<TimeTriggers, "add" | "follow" | "problem">;
  /** Looks for a chain by which the rule triggers itself, among the rules that are known now. */
  readonly findCycle: () => readonly string[] | undefined;
  /** The rules of all nodes, as they are known now. */
  readonly allSpecs: () => readonly RuleSpec[];
}

/** How a triggered or standing rule reports to its record. */
export interface RuleComponents extends EngineComponents {
  /** The zone that the rule runs in: its own, or else the mesh's. */
  readonly timeZone: () => string | undefined;
  /** How a condition that holds from the start counts: `late` for a rule that has just been saved, otherwise `resumed`. */
  readonly firstOnset: Onset;
  /** See `InputComponents`. */
  readonly restartGraceMs: (device: string) => number;
  readonly authorMaySee: (device: string) => boolean;
  /** Its snapshot may have changed. */
  readonly onProgress: () => void;
  readonly onFired: (mustRecord?: boolean) => void;
  readonly onOutcome: (type: OutcomeType, reason?: string) => void;
  /** The rule has to be stopped. */
  readonly onRunaway: (reason: string) => void;
}

/** Why an output of a rule cannot be switched right now. */
export function outputProblem(
  { devices }: Pick<RulesComponents, "devices">,
  output: string,
): string | undefined {
  const { problem = "no reason given", protection, reason, status } = devices.stateOf(output);
  const name = devices.nameOf(output);
  if (status === "stopped") return `${name} is blocked by an emergency stop`;
  if (reason?.source === "old-card") return `${name} is held off: ${reason.text}`;
  if (protection?.trip !== undefined) return `${name} needs a reset: it was ${protection.trip.text}`;
  return status === "failed" ? `${name} has failed: ${problem}` : undefined;
}

/**
 * Like `outputProblem`, but includes a block, which is no fault of the rule or the output.
 *
 * @param waitsFor the blocks that the command would have waited for, which are named only if no other holds
 */
export function refusalReason(
  components: Pick<RulesComponents, "devices">,
  output: string,
  waitsFor: readonly string[] = [],
): string | undefined {
  const blocks = activeBlocks(components.devices.stateOf(output).protection);
  const block = blocks.find(({ rule }) => !waitsFor.includes(rule)) ?? blocks[0];
  return (
    outputProblem(components, output) ?? (block && `${components.devices.nameOf(output)} is ${block.text}`)
  );
}
