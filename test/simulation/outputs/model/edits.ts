// What saving and deleting does: "Editing" in docs/reference/devices.md.
import { isDeepStrictEqual } from "node:util";
import { editAlarm } from "./alarms.ts";
import { interrupt } from "./commands.ts";
import type { SwitchSettings } from "./events.ts";
import { deadTimeOf, notePin, verdictOf } from "./outputs.ts";
import { deactivate, inputsOf, outputsOf, takeControl } from "./rules.ts";
import { beginDemand, setExpired } from "./standing.ts";
import { type Either, type NodeState, type Output, type Rule, wallTimeOf } from "./state.ts";

export function saveSwitch(state: NodeState, name: string, settings: SwitchSettings, either: Either): void {
  const output = state.outputs.get(name);
  if (output === undefined) {
    addSwitch(state, name, settings);
    return;
  }
  const isLeaving = settings.interlock !== output.settings.interlock;
  const isMoved = settings.gpio !== output.settings.gpio;
  pauseInterlock(state, output, isLeaving);
  const isChanged = !isDeepStrictEqual(settings, output.settings);
  if (isChanged) output.isHeld = false;
  // An edit drops a command that waits for the time.
  if (state.phase === "ready" && output.last !== undefined && (isChanged || either()))
    output.last = undefined;
  output.settings = settings;
  if (!isLeaving && !isMoved) return;
  interrupt(output);
  if (!output.isOn) return;
  // On the same pin, an output that resumes at once may never be seen to go off.
  const off = { ...output, isOn: false, switched: { earliestMs: state.nowMs, latestMs: state.nowMs } };
  state.outputs.set(name, off);
  const mayResume = !isMoved && verdictOf(state, off).isOn !== false;
  state.outputs.set(name, output);
  if (mayResume && either()) notePin(state, output, true);
  else output.mustGoOff = true;
}

function addSwitch(state: NodeState, name: string, settings: SwitchSettings): void {
  const output: Output = {
    name,
    settings,
    isOn: false,
    // The node cannot know what the pin was before. During a stop, it finds out only afterwards.
    wentOff: { earliestMs: -Infinity, latestMs: state.isStopped ? Infinity : state.nowMs },
    switched: { earliestMs: -Infinity, latestMs: -Infinity },
    fallbacks: [],
    claims: [],
    lifts: [],
    isHeld: false,
    mayRestore: false,
    mustGoOff: false,
  };
  state.outputs.set(name, output);
  setExpired(state, output, false);
  for (const { device, value } of state.demands) if (device === name) beginDemand(state, output, value);
  // A new output has no commands for its thermostat to end.
  for (const rule of state.rules.values()) {
    if (rule.spec.thermostat === undefined && outputsOf(state, rule.spec).includes(output))
      takeControl(state, rule, output);
  }
}

export function deleteSwitch(state: NodeState, name: string): void {
  const output = state.outputs.get(name);
  if (output !== undefined) pauseInterlock(state, output, true);
  state.outputs.delete(name);
}

/** The dead time after an output outlasts its place in the interlock. Any other edit may cause one too. */
function pauseInterlock(state: NodeState, output: Output, isLeaving: boolean): void {
  const { isOn, settings, wentOff } = output;
  if (settings.interlock === undefined) return;
  const { nowMs, pauses } = state;
  const { earliestMs = 0, latestMs = 0 } = pauses.get(settings.interlock) ?? {};
  const deadMs = deadTimeOf(state, output);
  pauses.set(settings.interlock, {
    earliestMs: Math.max(earliestMs, isLeaving ? (isOn ? nowMs : wentOff.earliestMs) + deadMs : 0),
    latestMs: Math.max(latestMs, (isOn ? nowMs : Math.min(nowMs, wentOff.latestMs)) + deadMs),
  });
}

/** Saving a running rule unchanged restarts it only to dismiss the notice of an interrupted sequence. */
function carriesOn(old: Rule, saved: Pick<Rule, "isEnabled" | "spec">, either: Either): boolean {
  if (old.status !== "running" || old.isOutdated || !saved.isEnabled) return false;
  return isDeepStrictEqual(old.spec, saved.spec) && (old.hasReported !== true || either());
}

/** @param rule undefined deletes it */
export function replaceRule(
  state: NodeState,
  name: string,
  rule: Pick<Rule, "author" | "isEnabled" | "spec"> | undefined,
  either: Either,
): void {
  const old = state.rules.get(name);
  if (old !== undefined && rule !== undefined && carriesOn(old, rule, either)) {
    old.author = rule.author;
    old.isFromCard = false;
    return;
  }
  if (old?.spec.alert !== undefined) editAlarm(state);
  if (old !== undefined) deactivate(state, old, either);
  state.rules.delete(name);
  if (rule === undefined) return;
  if (old === undefined) state.ruleOrder = [...state.ruleOrder.filter((each) => each !== name), name];
  const { author, isEnabled, spec } = rule;
  state.rules.set(name, {
    spec,
    author,
    isEnabled,
    status: "inactive",
    isFromCard: false,
    isOutdated: false,
    isBlocking:
      old?.isBlocking === true && old.isEnabled && isDeepStrictEqual(inputsOf(old.spec), inputsOf(spec)),
    isJustSaved: true,
    units: Object.fromEntries(inputsOf(spec).map((each) => [each, state.inputs.get(each)?.settings.unit])),
    savedAtWallMs: wallTimeOf(state),
    firedAtWallMs: old?.firedAtWallMs,
  });
}
