// Rules with `while`, as in docs/reference/rules.md.
import { followBlock } from "./blocks.ts";
import { keepOnClimate } from "./climate.ts";
import { endCommands, takeInterlock } from "./commands.ts";
import { isAwaiting } from "./conditions.ts";
import { isShutter, moveByRule } from "./covers.ts";
import type { Keep } from "./events.ts";
import { errorOf, isMeasured, mayGoOnAgain } from "./outages.ts";
import type { Either, NodeState, Output, Rule, RuleRun, RunningRule } from "./state.ts";

/** Lets a standing rule follow the latest judgement of its condition. */
export function followWhile(state: NodeState, rule: RunningRule, either: Either): void {
  const { run, spec } = rule;
  if (spec.block !== undefined) followBlock(state, rule);
  if (run.judgement === undefined || spec.block !== undefined) return;
  const { mayBeOverdue, truth } = run.judgement;
  if (truth === true) {
    enterPhase(state, rule, "holding");
    run.onset = "resumed";
  } else if (truth === undefined) {
    const mayWait = isAwaiting(run.judgement) && run.isOverdue !== true;
    if (!mayWait && spec.onStale !== "keep") enterPhase(state, rule, "stale");
  } else if (run.owedDelay !== undefined) {
    resumeDelay(state, rule, either);
  } else if (run.phase === "holding" && spec.offDelaySeconds !== undefined) {
    run.stepOffsetMs = state.clock.offsetMs;
    Object.assign(run, { phase: "delayed", delayEndsAtMs: state.nowMs + 1_000 * spec.offDelaySeconds });
  } else if (run.phase !== "delayed") enterPhase(state, rule, "idle");
  // A duration that began with a start or after a gap proves nothing about the time before.
  if (truth === false && !mayBeOverdue) Object.assign(run, { onset: "live", isCatchingUp: false });
  else if (truth !== true && run.onset === "live") run.onset = "late";
}

export function isOwedDelay({ covers }: NodeState, { spec }: Rule, old: RuleRun | undefined): boolean {
  const hasOutputs = old?.outage?.demanded.some((device) => !covers.has(device)) === true;
  return spec.offDelaySeconds !== undefined && hasOutputs && old.phase !== "stale";
}

/** Whether an off delay from before an outage has all that it was waiting for. */
export function isDelayDecidable(state: NodeState, { run: { judgement, owedDelay } }: RunningRule): boolean {
  return (
    owedDelay?.outage !== undefined &&
    judgement?.truth === false &&
    state.phase === "ready" &&
    isMeasured(state, owedDelay.outage)
  );
}

/** An output that it kept off stays off at once. It runs in full if it had not begun, or while nobody knows how much of it is left. */
function resumeDelay(state: NodeState, rule: RunningRule, either: Either): void {
  const { run, spec } = rule;
  const old = run.owedDelay;
  if (old?.outage === undefined) return;
  const { delayEndsAtMs, outage } = old;
  const isDecidable = isDelayDecidable(state, rule);
  if (run.phase === "delayed" && !isDecidable) return;
  const isKnown = outage.bootId === state.bootId || (state.clock.isKnown && either());
  const errorMs = isKnown ? errorOf(state, old, either) : undefined;
  const fullMs = run.delayEndsAtMs ?? state.nowMs + 1_000 * (spec.offDelaySeconds ?? 0);
  const endsAtMs = delayEndsAtMs === undefined || errorMs === undefined ? fullMs : delayEndsAtMs - errorMs;
  if (endsAtMs <= state.nowMs || (run.phase === "delayed" && either())) {
    enterPhase(state, rule, "idle");
    return;
  }
  const mayStart = ({ device }: Keep): boolean =>
    isDecidable && errorMs !== undefined && mayGoOnAgain(state, outage, device, errorMs);
  for (const keep of spec.keep ?? []) {
    const isDue = keep.value === "off" ? run.phase !== "delayed" : mayStart(keep);
    const isOwed = outage.demanded.includes(keep.device) && !state.covers.has(keep.device);
    if (isDue && isOwed && either()) demand(state, spec.name, keep);
  }
  Object.assign(run, { phase: "delayed", delayEndsAtMs: endsAtMs, owedDelay: isDecidable ? undefined : old });
}

export function enterPhase(state: NodeState, { run, spec }: RunningRule, phase: RuleRun["phase"]): void {
  const isAfterGap = run.phase === "stale" && phase === "holding";
  Object.assign(run, { phase, delayEndsAtMs: undefined, owedDelay: undefined });
  for (const keep of spec.keep ?? []) {
    const { device, value } = keep;
    const isCover = state.covers.has(device);
    if (isCover && phase === "stale" && !(spec.onStale === "on" && isShutter(state, device))) continue;
    const applies = phase === "stale" ? (value === "off") === (spec.onStale !== "on") : phase !== "idle";
    if (!applies) withdraw(state, spec.name, device);
    else if (isAfterGap && value === "off") demand(state, spec.name, keep);
    else if (!state.demands.some((each) => each.rule === spec.name && each.device === device)) {
      demand(state, spec.name, keep);
      if (isCover && !(run.isCatchingUp && run.isOvertaken)) moveByRule(state, keep, run.onset);
    }
  }
}

/** A suspended rule that only keeps this node's outputs off goes on doing so. @returns whether it is one */
export function keepOffWhileSuspended(state: NodeState, { before, spec, status }: Rule): boolean {
  const { name, onStale = "off" } = spec;
  const keep = spec.keep?.filter(({ device }) => device.startsWith(state.namePrefix)) ?? [];
  const isGuard = keep.length > 0 && onStale === "off" && keep.every(({ value }) => value === "off");
  if (status !== "other-unit" || !isGuard) return false;
  const isRepeated = ({ device }: Keep) =>
    before !== undefined && state.demands.some((each) => each.rule === name && each.device === device);
  for (const each of keep) if (!isRepeated(each)) demand(state, name, each);
  return true;
}

export function demand(state: NodeState, rule: string, { device, value }: Keep): void {
  withdraw(state, rule, device);
  state.demands = [...state.demands, { rule, device, value, isExpired: false }];
  const output = state.outputs.get(device);
  const { rules = [], untilMs = 0 } = output?.overruled ?? {};
  const isOverruled = value === "on" && output?.command?.isResumed === true && rules.includes(rule);
  if (output !== undefined && !(isOverruled && state.nowMs < untilMs)) beginDemand(state, output, value);
  if (device === state.climate?.name) keepOnClimate(state.climate, rule, value);
}

/** A demand that begins ends an earlier command for the opposite state. */
export function beginDemand(state: NodeState, output: Output, value: Keep["value"]): void {
  if (value === "off") endCommands(output, ({ isOn }) => isOn);
  else if (keptValueOf(state, output) !== "off") {
    endCommands(output, (command) => !command.isOn && !output.fallbacks.includes(command));
    takeInterlock(state, output);
  }
}

/** @param device by default, all of the rule's */
export function withdraw(state: NodeState, rule: string, device?: string): void {
  const ending = state.demands.filter(
    (each) => each.rule === rule && each.device === (device ?? each.device),
  );
  if (ending.length === 0) return;
  state.demands = state.demands.filter((each) => !ending.includes(each));
  for (const output of ending.flatMap((each) => state.outputs.get(each.device) ?? [])) {
    const { overruled } = output;
    output.overruled = overruled && { ...overruled, rules: overruled.rules.filter((each) => each !== rule) };
  }
  const { climate } = state;
  if (climate?.override === undefined || !ending.some((each) => each.device === climate.name)) return;
  climate.override = { ...climate.override, ended: [...climate.override.ended, rule] };
}

/** What standing rules want of a switch. Off wins. */
export function keptValueOf({ demands }: NodeState, { name }: Output): "on" | "off" | undefined {
  const values = demands.flatMap(({ device, isExpired, value }) =>
    device === name && !isExpired ? [value] : [],
  );
  return (["off", "on"] as const).find((value) => values.includes(value));
}

/** Whether the longest time on has ended a switch's demands to be on, until they begin anew. */
export function setExpired(state: NodeState, output: Output, isExpired: boolean): void {
  const isOn = ({ device, value }: NodeState["demands"][number]) => device === output.name && value === "on";
  state.demands = state.demands.map((each) => (isOn(each) ? { ...each, isExpired } : each));
  if (!isExpired) return;
  const { awaited = [], onCard = [] } = output.expired ?? {};
  const rules = state.demands.filter(isOn).map(({ rule }) => rule);
  output.expired = { awaited, onCard: [...new Set([...onCard, ...rules])].sort() };
}

/** A rule's first demand after a start stays ended if the card says so. The model does not know which writes have reached the card. */
export function recallExpired(state: NodeState, either: Either): void {
  for (const output of state.phase === "ready" ? state.outputs.values() : []) {
    const { expired, name } = output;
    if (expired === undefined || expired.awaited.length === 0) continue;
    const back = state.demands.filter(
      ({ device, rule, value }) => device === name && value === "on" && expired.awaited.includes(rule),
    );
    state.demands = state.demands.map((each) =>
      back.includes(each) && either() ? { ...each, isExpired: true } : each,
    );
    const awaited = expired.awaited.filter((rule) => back.every((each) => each.rule !== rule));
    output.expired = { ...expired, awaited };
  }
}
