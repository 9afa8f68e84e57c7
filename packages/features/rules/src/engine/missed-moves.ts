// Which shutters a time rule still moves after it has missed its time. Times are in ms since 1970.
import { type ActionOf, conditionOf, isWindow, partsOf, type RuleSpec } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import { type Devices, stateActionsOf } from "./sequence.ts";

export interface ShutterMove {
  readonly action: ActionOf<"set">;
  /** Whether it means the same hours later. */
  readonly mayBeLate: boolean;
}

/** The latest time of a rule that has passed, and what the rule does to shutters. */
export interface PastTime {
  readonly dueMs: number;
  readonly moves: readonly ShutterMove[];
}

/** For a shutter that no time rule moves back. Somebody opens it by hand, and does not want last night's sunset at noon. */
const MAX_LATE_MS = 12 * 3_600_000;

export function shutterMovesOf(devices: Devices, spec: RuleSpec): ShutterMove[] {
  const { actions = [] } = spec;
  // A window is about the missed time, whereas a device such as a terrace door matters now.
  const hasWindow = partsOf(conditionOf(spec)).some(({ condition }) => isWindow(condition));
  const states = hasWindow ? [] : stateActionsOf(actions);
  return actions
    .filter((action) => action.type === "set")
    .filter(({ device }) => devices.get(device)?.cover?.canStop === true)
    .map((action) => ({ action, mayBeLate: states.includes(action) && action.value !== "stop" }));
}

/** The moves of a missed time that no later time or command has replaced. @param all of every time rule of the node */
export function movesToCatchUp(
  { clock, devices, now }: Pick<RulesComponents, "clock" | "devices" | "now">,
  missed: PastTime,
  all: readonly PastTime[],
): ActionOf<"set">[] {
  const lateMs = now() - missed.dueMs;
  const isCurrent = ({ device, value }: ActionOf<"set">): boolean => {
    if ((devices.lastCommandOf(device)?.atMs ?? -Infinity) > clock.monotonic() - lateMs) return false;
    const opposed = all.filter(({ moves }) =>
      moves.some(({ action }) => action.device === device && action.value !== value),
    );
    return opposed.length === 0 ? lateMs <= MAX_LATE_MS : opposed.every(({ dueMs }) => dueMs <= missed.dueMs);
  };
  return missed.moves.flatMap(({ action, mayBeLate }) => (mayBeLate && isCurrent(action) ? action : []));
}
