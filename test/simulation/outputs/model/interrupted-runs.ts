// Actions that go on after their outputs were made safe: "After an outage" in docs/reference/rules.md.
// A busy rule does not save them, so the model always allows that they end instead.
import { blocksInForce, lockoutOf } from "./blocks.ts";
import { operate } from "./commands.ts";
import type { Action, Ending } from "./events.ts";
import { errorOf, isMeasured, mayGoOnAgain } from "./outages.ts";
import { limitOf } from "./outputs.ts";
import { nextWait, offTimesOf, pendingOff, runFrom } from "./sequences.ts";
import type { Effect, Either, NodeState, Rule, RuleRun, RunningRule } from "./state.ts";

const SLACK_MS = 1_000;

/** A rule's run as the next process finds it. */
export function leaveRun(state: NodeState, { run, spec }: RunningRule, how: Ending): RuleRun {
  const { bootId, clock, demands, nowMs, outputs } = state;
  const offTimes = offTimesOf(spec.actions ?? [], run.wait);
  const effects = run.effects?.map((effect): Effect => {
    const output = outputs.get(effect.device);
    const endMs = effect.untilMs ?? offTimes.get(effect.device) ?? Infinity;
    const limitMs = output?.isOn === true ? limitOf(output, output.command) : Infinity;
    const isCertain = output?.isOn === true && output.command?.rule === spec.name && effect.isCertain;
    return { ...effect, isCertain, limitMs: limitMs < endMs - SLACK_MS ? limitMs : undefined };
  });
  const demanded = demands.filter(({ rule }) => rule === spec.name).map(({ device }) => device);
  const outage = { bootId, endedAtMs: nowMs, how, offsetMs: clock.offsetMs, demanded };
  return { ...run, effects, outage, interrupted: undefined, owedDelay: undefined };
}

function setsOf({ spec: { actions = [] } }: Rule): (Action & { type: "set" })[] {
  return actions.filter((action) => action.type === "set");
}

/** Switches the timed outputs of an interrupted run off, and lets the run wait for the decision. */
export function inheritRun(state: NodeState, rule: RunningRule, old: RuleRun, either: Either): void {
  const { effects = [], only, wait } = old;
  const timed = effects.filter(({ limitMs, untilMs }) => (untilMs ?? limitMs) !== undefined);
  const isUnderWay =
    wait !== undefined ||
    timed.some(({ limitMs = 0, untilMs = limitMs }) => untilMs > (old.outage?.endedAtMs ?? 0));
  const hasWaits = rule.spec.actions?.some(({ type }) => type === "wait") === true;
  const own = setsOf(rule).filter(({ device }) => device.startsWith(state.namePrefix));
  if (!isUnderWay || !hasWaits || only !== undefined || own.some(({ value }) => value === "toggle")) return;
  for (const { device } of wait === undefined ? [] : effects) {
    const mayBeTimed =
      timed.some((each) => each.device === device) ||
      state.outputs.get(device)?.settings.maxOnSeconds !== undefined;
    if (mayBeTimed && either())
      operate(state, { type: "set", device, value: "off", rule: rule.spec.name }, either);
  }
  if (own.length === setsOf(rule).length && !state.isStopped && either()) rule.run.interrupted = old;
}

/** Whether an interrupted run has the time, its outputs, and the verdicts of their blocks. */
export function isDecidable(state: NodeState, rule: RunningRule): boolean {
  const { outage } = rule.run.interrupted ?? {};
  if (outage === undefined || state.phase !== "ready" || !isMeasured(state, outage)) return false;
  return setsOf(rule).every(({ device }) => {
    const output = state.outputs.get(device) ?? state.covers.get(device);
    return output !== undefined && blocksInForce(state, output).every(({ status }) => status === "holds");
  });
}

export function decideRun(state: NodeState, rule: RunningRule, either: Either): void {
  const { run } = rule;
  const old = run.interrupted;
  run.interrupted = undefined;
  if (old?.outage === undefined) return;
  const { outage, started } = old;
  const errorMs = errorOf(state, old, either);
  const isFree = (device: string): boolean => {
    const output = state.outputs.get(device);
    return mayGoOnAgain(state, outage, device, errorMs) && (output && lockoutOf(state, output)) === undefined;
  };
  if (!setsOf(rule).every(({ device, value }) => value === "off" || isFree(device))) return;
  const effects = (old.effects ?? [])
    .filter(({ isCertain }) => isCertain || either())
    .map(({ device, limitMs, untilMs }) => ({
      device,
      endMs: limitMs !== undefined && either() ? limitMs : untilMs,
    }))
    .map(({ device, endMs }) => ({ device, isCertain: true, untilMs: endMs && endMs - errorMs }))
    .filter(({ untilMs = Infinity }) => untilMs > state.nowMs);
  if (old.wait === undefined && effects.every(({ untilMs }) => untilMs === undefined)) return;
  run.pause = undefined;
  run.stepOffsetMs = state.clock.offsetMs;
  run.started = started && { ...started, timedUntilMs: started.timedUntilMs - errorMs };
  run.wait = old.wait && { ...old.wait, endsAtMs: old.wait.endsAtMs - errorMs };
  planRepeats(state, rule, effects);
  repeatEffects(state, rule, either);
  if (run.wait !== undefined && run.wait.endsAtMs <= state.nowMs) runFrom(state, rule, run.wait.next, either);
}

/** The outputs come back in their order. A wait after which outputs only go on is kept between them. */
function planRepeats(
  { nowMs }: NodeState,
  { run, spec: { actions = [] } }: RunningRule,
  all: readonly Effect[],
): void {
  const { endsAtMs = Infinity, next = actions.length } = run.wait ?? {};
  const ending = endsAtMs <= nowMs ? pendingOff(actions.slice(0, nextWait(actions, next)), next) : [];
  const done = actions.slice(0, next);
  const effects: Effect[] = [];
  let atMs = nowMs;
  let hasStarted = false;
  for (const [index, action] of done.entries()) {
    if (action.type === "wait") {
      const stage = actions.slice(index + 1, nextWait(actions, index + 1));
      const onlyStarts =
        stage.length > 0 && stage.every((each) => each.type === "set" && each.value !== "off");
      if (hasStarted && onlyStarts) atMs += 1_000 * action.forSeconds;
      hasStarted = false;
      continue;
    }
    const effect = all.find(({ device }) => device === action.device && !ending.includes(device));
    const isLast = !done
      .slice(index + 1)
      .some((each) => each.type === "set" && each.device === action.device);
    if (effect === undefined || !isLast) continue;
    hasStarted = true;
    effects.push({ ...effect, repeatsAtMs: atMs });
  }
  run.effects = effects;
  run.wait &&= { ...run.wait, endsAtMs: Math.max(endsAtMs, atMs) };
}

/** Gives the commands again that are due. */
export function repeatEffects(state: NodeState, { run, spec }: RunningRule, either: Either): void {
  const { nowMs } = state;
  const due = run.effects?.filter(({ repeatsAtMs = Infinity }) => repeatsAtMs <= nowMs) ?? [];
  run.effects = run.effects?.map((each) => (due.includes(each) ? { ...each, repeatsAtMs: undefined } : each));
  for (const { device, isCertain, untilMs } of due) {
    const forSeconds = untilMs && (untilMs - nowMs) / 1_000;
    if ((forSeconds ?? 1) > 0 && (isCertain || either()))
      operate(state, { type: "set", device, value: "on", forSeconds, rule: spec.name }, either);
  }
}

/** After an overdue wait, the kept outputs that later steps switch off get their commands again. */
export function extendLateOutputs(state: NodeState, rule: RunningRule, either: Either): void {
  const { run, spec } = rule;
  const offTimes = offTimesOf(spec.actions ?? [], run.wait);
  run.effects = run.effects?.map((each) =>
    (offTimes.get(each.device) ?? 0) > (run.wait?.endsAtMs ?? 0)
      ? { ...each, isCertain: false, repeatsAtMs: state.nowMs }
      : each,
  );
  repeatEffects(state, rule, either);
}
