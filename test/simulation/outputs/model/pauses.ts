// An "off, wait, on" that a restart interrupts: "Sequences" in docs/reference/rules.md.
import { operate } from "./commands.ts";
import type { Action } from "./events.ts";
import { nextWait, pendingOff, waitOf } from "./sequences.ts";
import type { Either, NodeState, RuleRun, RunningRule } from "./state.ts";

/** The last value that these actions give each of this node's devices. */
function lastValues({ namePrefix }: NodeState, actions: readonly Action[]): Map<string, string> {
  const sets = actions
    .filter((action) => action.type === "set")
    .filter(({ device }) => device.startsWith(namePrefix));
  return new Map(
    sets.map(({ device, forSeconds, value }) => [device, forSeconds === undefined ? value : "timed"]),
  );
}

/** Takes over the wait of the last process, unless the rest of the sequence needs its other outputs. */
export function inheritPause(
  state: NodeState,
  { run, spec: { actions = [] } }: RunningRule,
  old: RuleRun,
): void {
  const wait = old.wait ?? old.pause;
  if (wait === undefined || state.isStopped) return;
  const { next } = wait;
  const done = lastValues(state, actions.slice(0, next));
  const endingOn = [...lastValues(state, actions.slice(next))].flatMap(([device, value]) =>
    value === "on" ? device : [],
  );
  const devices = old.pause?.devices ?? endingOn.filter((device) => done.get(device) === "off");
  const lacksOthers = actions.some(
    (action, index) =>
      index >= next &&
      action.type === "set" &&
      devices.includes(action.device) &&
      [...lastValues(state, actions.slice(0, nextWait(actions, index)))].some(
        ([device, value]) => value !== "off" && !devices.includes(device),
      ),
  );
  if (
    devices.length === 0 ||
    lacksOthers ||
    pendingOff(actions, next).some((each) => endingOn.includes(each))
  )
    return;
  run.pause = {
    ...wait,
    devices,
    isSettled: false,
    endsAtMs: waitOf(state, actions, next - 1)?.endsAtMs ?? 0,
  };
}

export function pauseEndOf(
  { clock, outputs, phase }: NodeState,
  { run: { interrupted, pause } }: RunningRule,
): number {
  if (pause?.isSettled === true) return pause.endsAtMs;
  if (pause === undefined || interrupted !== undefined || phase !== "ready" || !clock.isKnown)
    return Infinity;
  if (!pause.devices.every((device) => outputs.has(device))) return Infinity;
  return Math.min(pause.endsAtMs, pause.endsAtWallMs - clock.offsetMs);
}

/** Call it before the clock jumps. A pause whose end was already known keeps that end. */
export function settlePause(state: NodeState, rule: RunningRule): void {
  const endsAtMs = pauseEndOf(state, rule);
  if (endsAtMs < Infinity) rule.run.pause &&= { ...rule.run.pause, endsAtMs, isSettled: true };
}

export function noteReport({ rules }: NodeState, name: string): void {
  const rule = rules.get(name);
  if (rule !== undefined) rule.hasReported = true;
}

/** @returns the first pause that was neither finished nor reported, if any */
export function forgottenPause({ rules }: NodeState): string | undefined {
  const rule = [...rules.values()].find(
    ({ hasReported, run }) => run?.owesReport === true && hasReported !== true,
  );
  return rule && `${rule.spec.name} has left an output off without a report`;
}

/** Whether nothing else can have set an output since the start. */
function isUntouched(state: NodeState, device: string): boolean {
  const { command, mayRestore, settings, switched } = state.outputs.get(device) ?? {};
  const hasStayedOff = switched?.earliestMs === state.startedAtMs;
  return hasStayedOff && mayRestore === true && command === undefined && settings?.afterRestart === "off";
}

/** The model does not follow the times of past stops, so the rule may always report the pause instead. */
export function finishPause(state: NodeState, { onCard, run, spec }: RunningRule, either: Either): void {
  const { actions = [], name } = spec;
  const { pause } = run;
  run.pause = undefined;
  if (pause === undefined) return;
  if (either()) {
    const isSaved = onCard?.includes("pause") === true && !onCard.includes("overridden");
    run.owesReport =
      isSaved &&
      nextWait(actions, pause.next) === actions.length &&
      pause.devices.every((device) => isUntouched(state, device));
    return;
  }
  const end = nextWait(actions, pause.next);
  const due = lastValues(state, actions.slice(pause.next, end));
  for (const device of pause.devices.filter((each) => due.has(each)))
    operate(state, { type: "set", device, value: "on", rule: name }, either);
  const wait = waitOf(state, actions, end);
  run.pause = wait && { ...wait, isSettled: true, devices: pause.devices.filter((each) => !due.has(each)) };
}
