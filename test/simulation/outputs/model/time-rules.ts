// The trigger `time` and the edges of windows in docs/reference/rules.md.
import { dueTimes } from "./berlin-time.ts";
import { endCommands, forgetLast, stateActionsOf } from "./commands.ts";
import { hasWindow, judge } from "./conditions.ts";
import { fire, rejudge, runningRules } from "./rules.ts";
import {
  type Command,
  type Either,
  inAnyOrder,
  type NodeState,
  type Output,
  type RunningRule,
  wallTimeOf,
} from "./state.ts";

const LATE_MS = 5 * 60_000;
const NO_REPEAT_MS = 3 * 3_600_000;

/** The times around now that each time rule has yet to fire or skip. */
function openTimes(state: NodeState): { rule: RunningRule; at: string; timesMs: number[] }[] {
  const wallMs = wallTimeOf(state);
  return runningRules(state).flatMap((rule) => {
    const { firedAtWallMs = 0, run, savedAtWallMs, skippedAtWallMs = 0, spec } = rule;
    if (spec.when?.type !== "time") return [];
    const { at } = spec.when;
    const marks = [savedAtWallMs, firedAtWallMs, skippedAtWallMs, run.handledWallMs ?? 0];
    const doneMs = Math.max(...marks.filter((markMs) => markMs - wallMs < NO_REPEAT_MS));
    return [{ rule, at, timesMs: dueTimes(at, wallMs).filter((dueMs) => dueMs > doneMs) }];
  });
}

/** When the node has to look at its time rules and windows next. */
export function nextTimeCheck(state: NodeState): number {
  const { clock, clockCheckAtMs } = state;
  if (!clock.isKnown) return Infinity;
  const edgesMs = runningRules(state).map(({ run }) => run.judgement?.edgeWallMs ?? Infinity);
  const timesMs = openTimes(state).flatMap((open) => open.timesMs);
  return clockCheckAtMs ?? Math.min(...timesMs, ...edgesMs) - clock.offsetMs;
}

/** Follows the windows and the time rules, in either order. */
export function checkTimes(state: NodeState, either: Either): void {
  const windowed = runningRules(state).filter(({ spec }) => hasWindow(spec));
  if (!state.clock.isKnown) {
    // A block that can no longer be checked comes into force.
    for (const rule of windowed) if (rule.run.block?.status === "clear") rejudge(state, rule, either);
    return;
  }
  state.clockCheckAtMs = undefined;
  const changing = windowed.filter((rule) => actsOnWindow(state, rule));
  for (const rule of windowed) if (!changing.includes(rule)) rejudge(state, rule, either);
  const steps = changing.map((rule) => () => rejudge(state, rule, either));
  for (const step of inAnyOrder([...steps, () => fireDueRules(state, either)], either)) step();
}

/** Whether its window changes what a rule asks of devices. Every order of such rules costs a run. */
function actsOnWindow(
  state: NodeState,
  { run: { isDeferred, judgement, phase }, spec }: RunningRule,
): boolean {
  if (judgement === undefined) return false;
  const { truth } = judge(state, spec, judgement);
  if (truth === judgement.truth) return false;
  return spec.keep === undefined
    ? isDeferred || spec.block !== undefined
    : truth !== false || phase !== "idle";
}

/** Fires the time rules that are due or overdue, in the order of their times and then of their names. */
function fireDueRules(state: NodeState, either: Either): void {
  const wallMs = Math.round(wallTimeOf(state));
  const due = openTimes(state)
    .map((open) => ({ ...open, dueMs: open.timesMs.findLast((timeMs) => timeMs <= wallMs) ?? 0 }))
    .filter(({ dueMs }) => dueMs > 0)
    .sort(
      (one, other) =>
        one.dueMs - other.dueMs || (one.at + one.rule.spec.name < other.at + other.rule.spec.name ? -1 : 1),
    );
  const missed = new Map<string, { readonly value: string; readonly dueMs: number }>();
  for (const { dueMs, rule } of due) {
    rule.run.handledWallMs = dueMs;
    // Nobody knows whether an `if` held at a time that was missed.
    if (wallMs - dueMs < LATE_MS || rule.spec.if !== undefined) continue;
    for (const { device, value } of stateActionsOf(rule.spec)) missed.set(device, { value, dueMs });
  }
  for (const [name, { dueMs, value }] of missed)
    if (value === "off") endEarlierCommands(state.outputs.get(name), dueMs);
  for (const { rule } of due.filter(({ dueMs }) => wallMs - dueMs < LATE_MS)) fire(state, rule, either);
}

/** The "off" of a time that is skipped still ends a command from before that time. */
function endEarlierCommands(output: Output | undefined, dueWallMs: number): void {
  if (output === undefined) return;
  const isOver = (command: Command): boolean =>
    command.isOn && command.wallMs < dueWallMs && !output.fallbacks.includes(command);
  endCommands(output, isOver);
  forgetLast(output, isOver);
}
