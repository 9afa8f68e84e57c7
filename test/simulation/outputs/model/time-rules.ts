// The trigger `time` in docs/reference/rules.md.
import { dueTimes } from "./berlin-time.ts";
import { endCommands, forgetLast } from "./commands.ts";
import { fire, type RunningRule, runningRules } from "./rules.ts";
import { type Command, type Either, type NodeState, type Output, wallTimeOf } from "./state.ts";

const LATE_MS = 5 * 60_000;
const NO_REPEAT_MS = 3 * 3_600_000;

/** The times around now that each time rule has yet to fire or skip. */
function openTimes(state: NodeState): { rule: RunningRule; at: string; timesMs: number[] }[] {
  const wallMs = wallTimeOf(state);
  return runningRules(state).flatMap((rule) => {
    const { firedAtWallMs = 0, run, savedAtWallMs, spec } = rule;
    if (spec.when?.type !== "time") return [];
    const { at } = spec.when;
    const marks = [savedAtWallMs, firedAtWallMs, run.handledWallMs ?? 0];
    const doneMs = Math.max(...marks.filter((markMs) => markMs - wallMs < NO_REPEAT_MS));
    return [{ rule, at, timesMs: dueTimes(at, wallMs).filter((dueMs) => dueMs > doneMs) }];
  });
}

/** When the node has to look at its time rules next. */
export function nextTimeCheck(state: NodeState): number {
  const { clock, clockCheckAtMs } = state;
  if (!clock.isKnown) return Infinity;
  return clockCheckAtMs ?? Math.min(...openTimes(state).flatMap(({ timesMs }) => timesMs)) - clock.offsetMs;
}

/** Fires the time rules that are due or overdue, in the order of their times and then of their names. */
export function checkTimes(state: NodeState, either: Either): void {
  if (!state.clock.isKnown) return;
  const wallMs = Math.round(wallTimeOf(state));
  state.clockCheckAtMs = undefined;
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
    for (const { device, forSeconds, value } of wallMs - dueMs < LATE_MS ? [] : (rule.spec.actions ?? [])) {
      if (value !== "toggle" && forSeconds === undefined) missed.set(device, { value, dueMs });
    }
  }
  for (const [name, { dueMs, value }] of missed)
    if (value === "off") endEarlierCommands(state.outputs.get(name), dueMs);
  for (const { rule } of due.filter(({ dueMs }) => wallMs - dueMs < LATE_MS)) {
    rule.firedAtWallMs = wallMs;
    fire(state, rule, either);
  }
}

/** The "off" of a time that is skipped still ends a command from before that time. */
function endEarlierCommands(output: Output | undefined, dueWallMs: number): void {
  if (output === undefined) return;
  const isOver = (command: Command): boolean =>
    command.isOn && command.wallMs < dueWallMs && !output.fallbacks.includes(command);
  endCommands(output, isOver);
  forgetLast(output, isOver);
}
