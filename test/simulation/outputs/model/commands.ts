// How commands begin and end: "Why an output is on or off" and "Interlocks" in docs/reference/devices.md,
// "Switch it on and off" in docs/guides/devices.md, and "When an input fails" in docs/reference/rules.md.
import { isLockedOut, lockoutOf } from "./blocks.ts";
import type { RuleSpec, SetAction } from "./events.ts";
import { type Command, type Either, type NodeState, type Output, type Rule, wallTimeOf } from "./state.ts";

export function rivalsOf({ outputs }: NodeState, output: Output): Output[] {
  const { interlock } = output.settings;
  if (interlock === undefined) return [];
  return [...outputs.values()].filter((other) => other !== output && other.settings.interlock === interlock);
}

/** The enabled thermostat of an output, even if it is suspended. */
export function thermostatOf({ rules }: NodeState, { name }: Output): Rule | undefined {
  return [...rules.values()].find(({ isEnabled, spec }) => isEnabled && spec.thermostat?.output === name);
}

/** Toggles and timed commands are never repeated. */
function isClaimOn(output: string): (action: SetAction) => boolean {
  return ({ device, forSeconds, value }) => device === output && value === "on" && forSeconds === undefined;
}

/** The actions that set a lasting state at once: no toggles or timed ones, and none that an action after a wait replaces. */
export function stateActionsOf({ actions = [] }: RuleSpec): SetAction[] {
  const wait = actions.findIndex(({ type }) => type === "wait");
  const later =
    wait < 0 ? [] : actions.slice(wait).flatMap((each) => (each.type === "set" ? each.device : []));
  return (wait < 0 ? actions : actions.slice(0, wait))
    .filter((action) => action.type === "set")
    .filter(
      ({ device, forSeconds, value }) =>
        value !== "toggle" && forSeconds === undefined && !later.includes(device),
    );
}

/** The command that counts now. Among fallbacks, off wins. */
export function currentCommand(
  { rules }: NodeState,
  { claims, command, fallbacks, name }: Output,
): Command | undefined {
  const holds = ({ rule = "" }: Command): boolean => {
    const { run, spec } = rules.get(rule) ?? {};
    if (spec === undefined || run?.condition !== "fired" || run.input !== "present" || run.wasSkipped)
      return false;
    return (
      (run.judgement === undefined || run.judgement.truth === true) &&
      stateActionsOf(spec).some(isClaimOn(name))
    );
  };
  return fallbacks.find(({ isOn }) => !isOn) ?? fallbacks.at(-1) ?? command ?? claims.findLast(holds);
}

/** Ends the commands that match, or all of them, for good. */
export function endCommands(output: Output, matches: (command: Command) => boolean = () => true): void {
  if (output.command !== undefined && matches(output.command)) output.command = undefined;
  if (output.command?.earlier?.some(matches) === true)
    output.command = { ...output.command, earlier: output.command.earlier.filter((each) => !matches(each)) };
  output.claims = output.claims.filter((claim) => !matches(claim));
  output.fallbacks = output.fallbacks.filter((fallback) => !matches(fallback));
}

/** Keeps `last` from returning to a command. With `afterRestart: on`, the longest time on of that command runs on. */
export function forgetLast(output: Output, matches: (command: Command) => boolean): void {
  const { last, settings } = output;
  if (settings.afterRestart === "last" && last !== undefined && matches(last.command))
    output.last = undefined;
}

/** After a stop or a change of wiring, only what a rule still wants comes back. */
export function interrupt(output: Output): void {
  if (output.command?.isOn === true) output.command = undefined;
}

/** Ends the commands to be on of the other outputs in the interlock. */
export function takeInterlock(state: NodeState, output: Output): void {
  for (const rival of output.isHeld || isLockedOut(state, output) ? [] : rivalsOf(state, output)) {
    endCommands(rival, ({ isOn }) => isOn);
    rival.mayRestore = false;
  }
}

/** Creates a command. One to go on takes over its interlock. */
export function issue(
  state: NodeState,
  output: Output,
  command: Partial<Command> & Pick<Command, "isOn">,
): Command {
  if (command.isOn) takeInterlock(state, output);
  return {
    givenAtMs: state.nowMs,
    offsetMs: state.clock.offsetMs,
    wallMs: wallTimeOf(state),
    sinceMs: command.isOn ? undefined : state.nowMs,
    ...command,
  };
}

/** A command of a person, or of the rule that it names. */
export function operate(
  state: NodeState,
  action: SetAction & { readonly rule?: string },
  either: Either,
): void {
  const { device, forSeconds, rule, value } = action;
  const output = state.outputs.get(device);
  if (output === undefined || (rule === undefined ? state.isStopped && value !== "off" : output.isHeld))
    return;
  const isOn = value === "toggle" ? !toggledFrom(state, output, either) : value === "on";
  if (isOn && (rule === undefined ? lockoutOf(state, output) !== undefined : isLockedOut(state, output))) {
    if (rule !== undefined && isClaimOn(device)(action) && output.trip === undefined)
      defer(state, output, rule);
    return;
  }
  if (rule === undefined) Object.assign(output, { isHeld: false, cardSettings: undefined });
  const values = valuesFor(state.rules.get(rule ?? "")?.spec, device);
  const endsShare = rule !== undefined && value === "off" && values[0] !== "off";
  const isShared =
    rule !== undefined && value === "on" && (forSeconds !== undefined || values.at(-1) === "off");
  overtakeRuns(state, action, isShared || endsShare);
  if (endsShare && leaveToOthers(state, output, rule)) return;
  const command = issue(state, output, { isOn, isShared, rule, forMs: forSeconds && forSeconds * 1_000 });
  output.command = { ...command, earlier: isOn && rule !== undefined ? othersOf(state, output, rule) : [] };
  output.fallbacks = [];
  output.mayRestore = false;
  if (!isOn) output.claims = [];
  else if (rule !== undefined && isClaimOn(device)(action)) {
    output.claims = [...output.claims.filter((claim) => claim.rule !== rule), command];
  }
  if (state.isStopped) interrupt(output);
}

/** Someone else's command keeps an interrupted run from going on, unless it comes from a run that only shares the output. */
function overtakeRuns(
  { rules }: NodeState,
  { device, rule: by }: SetAction & { readonly rule?: string },
  isShared: boolean,
): void {
  for (const { run, spec } of rules.values()) {
    if (run === undefined || spec.name === by || valuesFor(spec, device).length === 0) continue;
    if (!isShared) run.interrupted = undefined;
    run.effects &&= run.effects.map((each) =>
      each.device === device && each.repeatsAtMs !== undefined ? { ...each, isCertain: false } : each,
    );
  }
}

/** The values that a rule gives a device, in order. */
export function valuesFor(spec: RuleSpec | undefined, device: string): unknown[] {
  const { actions = [], keep = [] } = spec ?? {};
  return [...actions.filter((action) => action.type === "set"), ...keep]
    .filter((each) => each.device === device)
    .map((each) => ("forSeconds" in each && each.forSeconds !== undefined ? "timed" : each.value));
}

/** The commands to be on that have not run out, apart from a rule's own. */
function othersOf({ nowMs }: NodeState, { command }: Output, rule: string | undefined): Command[] {
  if (command?.isOn !== true) return [];
  const { earlier = [], ...latest } = command;
  return [...earlier, latest].filter(
    (each) => each.rule !== rule && (each.sinceMs ?? nowMs) + (each.forMs ?? Infinity) > nowMs,
  );
}

function returnTo(output: Output, commands: readonly Command[]): void {
  const latest = commands.at(-1);
  output.command = latest && { ...latest, earlier: commands.slice(0, -1) };
}

/** A rule has finished with an output. @returns whether other rules that share the output keep it on */
export function leaveToOthers(state: NodeState, output: Output, rule: string | undefined): boolean {
  const others = othersOf(state, output, rule).filter(({ isShared }) => isShared === true);
  if (others.length === 0) return false;
  returnTo(output, others);
  output.claims = output.claims.filter((claim) => claim.rule !== rule);
  return true;
}

/** A rule's `onStale`, or its default. */
export function fallbackFor({ spared, spec }: Rule, device: string): "off" | "on" | "keep" | "withdraw" {
  if (spec.onStale !== undefined) return spec.onStale;
  if (onlySwitchesOff(spec, device)) return spared?.includes(device) === true ? "keep" : "off";
  return onlyPauses(spec, device) ? "keep" : "withdraw";
}

function onlySwitchesOff(spec: RuleSpec, device: string): boolean {
  const values = valuesFor(spec, device);
  return values.length > 0 && values.every((value) => value === "off");
}

export function onlyPauses(spec: RuleSpec, device: string): boolean {
  const values = valuesFor(spec, device);
  return values[0] === "off" && (values.at(-1) === "on" || values.at(-1) === "toggle");
}

/** Call it when a rule starts, is suspended or loses its input. Later edits of its outputs do not change what it does then. */
export function noteSpared(state: NodeState, rule: Rule): void {
  const { spec } = rule;
  if (spec.onStale !== undefined) return;
  rule.spared = [...state.outputs.values()]
    .filter((output) => onlySwitchesOff(spec, output.name) && !mustFailSafe(state, output))
    .map(({ name }) => name);
}

/** The only classes here are `heater` and `pump`. */
function mustFailSafe({ rules }: NodeState, { name, settings }: Output): boolean {
  if ((settings.class ?? settings.maxOnSeconds ?? settings.interlock) !== undefined) return true;
  return [...rules.values()].some(
    ({ isEnabled, spec: { thermostat } }) =>
      isEnabled && thermostat?.output === name && thermostat.mode === "heat",
  );
}

/** A rule's "on" that a block has refused applies afterwards, if the rule's condition still holds. */
function defer(state: NodeState, output: Output, rule: string): void {
  if (output.command?.isOn === false) output.command = undefined;
  output.claims = [
    ...output.claims.filter((claim) => claim.rule !== rule),
    issue(state, output, { isOn: true, rule }),
  ];
}

/** While a command waits, a toggle may reverse either that or the pin. */
function toggledFrom(state: NodeState, output: Output, either: Either): boolean {
  const { isOn = output.isOn } = currentCommand(state, output) ?? {};
  return isOn === output.isOn || either() ? isOn : output.isOn;
}

/** What a rule does without its input. Off also ends the command before it, and on yields to a thermostat that is off for safety. */
export function fallBack(state: NodeState, output: Output, lost: Rule): void {
  const [rule, value] = [lost.spec.name, fallbackFor(lost, output.name)];
  if (value === "keep") return;
  if (value === "withdraw") {
    if (output.command?.isOn === true) returnTo(output, othersOf(state, output, rule));
    forgetLast(output, (command) => command.rule === rule);
    return;
  }
  const isOn = value === "on";
  const { run, spec } = thermostatOf(state, output) ?? {};
  const isKeptOff =
    spec !== undefined && (run === undefined || (run.input === "lost" && spec.onStale === "off"));
  if (isOn && isKeptOff) return;
  if (!isOn) {
    interrupt(output);
    output.mayRestore = false;
  }
  const fallback = issue(state, output, { isOn, rule });
  output.fallbacks = [...output.fallbacks, fallback];
}

/** Starts the times of the commands that have reached their pins, and drops those that a hold refuses. */
export function noteEffects(state: NodeState): void {
  for (const output of state.outputs.values()) {
    if (output.isHeld) endCommands(output, ({ isOn }) => isOn);
    if (state.isStopped) continue;
    const current = currentCommand(state, output);
    if (current === undefined || current.sinceMs !== undefined || !output.isOn || output.mustGoOff) continue;
    const earlier = (current.earlier ?? []).map((each) => ({
      ...each,
      sinceMs: each.sinceMs ?? state.nowMs,
    }));
    const applied = { ...current, earlier, sinceMs: state.nowMs };
    if (output.fallbacks.length === 0) output.command = applied;
    else output.fallbacks = output.fallbacks.map((each) => (each === current ? applied : each));
  }
}
