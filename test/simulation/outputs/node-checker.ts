import { changeAlarm, lateAlarm } from "./model/alarms.ts";
import { type Breach, breachBy, lastingBreach } from "./model/breaches.ts";
import { changeRelay, lateCover } from "./model/covers.ts";
import type { Effect, NodeEvent, PinChange } from "./model/events.ts";
import { endGuarding, noteGuardedOff, wrongGuard } from "./model/guard.ts";
import { advance, apply } from "./model/node.ts";
import { notePin, verdictOf } from "./model/outputs.ts";
import { forgottenPause } from "./model/pauses.ts";
import { copyOf, type Either, initialState, type NodeState } from "./model/state.ts";

/** Timers are rounded to whole milliseconds, so a pin may change this much before or after its time. */
const TOLERANCE_MS = 5;
/** Absorbs the rounding of sums of times. */
const EPSILON_MS = 0.001;
const MAX_STATES = 2_000;

/** Changes a state, and returns what the pins contradict in it, if anything. */
type Step = (state: NodeState, either: Either) => Breach | undefined;

/**
 * Keeps all states that the model allows for one node, and drops those that its pins contradict. The node is wrong once none is left.
 */
export class NodeChecker {
  #states: NodeState[] = [initialState()];
  #lastMs = 0;

  /** Every state that the node may be in. */
  get states(): readonly NodeState[] {
    return this.#states;
  }

  /**
   * Follows all that happened in one moment. The events count first, because a pin changes before a request is answered.
   *
   * @returns what is wrong, if anything
   */
  follow(atMs: number, happenings: readonly (NodeEvent | Effect)[]): Breach | undefined {
    const steps: Step[] = [];
    if (atMs - TOLERANCE_MS > this.#lastMs + TOLERANCE_MS) {
      steps.push((state, either) => {
        advance(state, atMs - TOLERANCE_MS, either);
        return (
          lastingBreach(state) ??
          ofOutputs(
            wrongGuard(state) ??
              lateOutput(state) ??
              lateCover(state) ??
              lateAlarm(state) ??
              forgottenPause(state),
          )
        );
      });
    }
    this.#lastMs = atMs;
    // Two timers that end together are still two causes, and a pin may follow both.
    const changed = happenings.flatMap((each) => (each.type === "pin" ? each.name : []));
    const hasChangedTwice = new Set(changed).size < changed.length;
    steps.push((state, either) => {
      advance(state, atMs + EPSILON_MS, either, hasChangedTwice);
      // So are two events, or a timer and an event, if a pin has changed in between.
      const early = hasChangedTwice && either() ? happenings.find(({ type }) => type === "pin") : undefined;
      for (const event of happenings) {
        if (isEffect(event)) {
          const breach = event === early ? followEffect(state, event, hasChangedTwice, either) : undefined;
          if (breach !== undefined) return breach;
          continue;
        }
        apply(state, event, either);
        if (!hasChangedTwice) advance(state, state.nowMs, either);
      }
      const ofGuard = wrongGuard(state);
      if (ofGuard !== undefined) return ofOutputs(ofGuard);
      endGuarding(state);
      for (const change of happenings.filter(isEffect)) {
        const breach = change === early ? undefined : followEffect(state, change, hasChangedTwice, either);
        if (breach !== undefined) return breach;
      }
      return undefined;
    });
    for (const step of steps) {
      const problem = this.#take(step);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  #take(step: Step): Breach | undefined {
    const outcomes = this.#states.flatMap((state) => everyOutcome(state, step));
    const left = outcomes.flatMap(({ problem, state }) => (problem === undefined ? [state] : []));
    if (left.length === 0) return merged(outcomes.flatMap(({ problem }) => problem ?? []));
    this.#states =
      left.length === 1 ? left : [...new Map(left.map((state) => [keyOf(state), state])).values()];
    return this.#states.length > MAX_STATES
      ? ofOutputs(`the model allows more than ${MAX_STATES} states`)
      : undefined;
  }
}

function followEffect(
  state: NodeState,
  change: Effect,
  mayPause: boolean,
  either: Either,
): Breach | undefined {
  const problem =
    change.type === "pin"
      ? changePin(state, { ...change, mayPause }, either)
      : explain(state, change, either);
  return breachBy(state, change) ?? ofOutputs(problem);
}

function ofOutputs(text: string | undefined): Breach | undefined {
  return text === undefined ? undefined : { invariant: "outputs", text };
}

/** A protection is breached only if that is so in every state that the node may be in. */
function merged(breaches: readonly Breach[]): Breach {
  const [invariant = "outputs", ...others] = new Set(breaches.map((each) => each.invariant));
  const text = [...new Set(breaches.map((each) => each.text))].join("; or ");
  return { invariant: others.length === 0 ? invariant : "outputs", text };
}

/** Runs a step on copies of a state, once for each sequence of answers to the model's questions. */
function everyOutcome(before: NodeState, step: Step): { state: NodeState; problem: Breach | undefined }[] {
  const outcomes = [];
  const untried: boolean[][] = [[]];
  for (let answers = untried.pop(); answers !== undefined; answers = untried.pop()) {
    const state = copyOf(before);
    const given: boolean[] = [];
    const problem = step(state, () => {
      const answer = answers[given.length];
      if (answer === undefined) untried.push([...given, true]);
      given.push(answer ?? false);
      return answer ?? false;
    });
    outcomes.push({ state, problem });
  }
  return outcomes;
}

/** Leaves out the rules' specs, which are large and the same in every state, and who switched an output off, which has no effect. */
function keyOf({ covers, image, inputs, outputs, pauses, rules, ...others }: NodeState): string {
  const ofRules = Array.from(rules, ([name, rule]) => ({ ...rule, spec: name }));
  const ofOutputs = Array.from(outputs.values(), (each) =>
    each.command?.isOn === false ? { ...each, command: each.command.sinceMs } : each,
  );
  return JSON.stringify([others, ofRules, ...covers, ...inputs, ofOutputs, ...pauses, image && keyOf(image)]);
}

function lateOutput(state: NodeState): string | undefined {
  for (const output of state.outputs.values()) {
    const { isOn, why } = verdictOf(state, output);
    if (isOn === undefined || isOn === output.isOn || (isOn && state.nowMs < state.graceEndsAtMs)) continue;
    return `${output.name} is ${isOn ? "off" : "on"}, but should be ${isOn ? "on" : "off"}: ${why}`;
  }
  return undefined;
}

function isEffect(happening: NodeEvent | Effect): happening is Effect {
  return happening.type === "pin" || happening.type === "relay" || happening.type === "alarm";
}

/** Follows a relay or an alarm. The timer of a condition may be a little ahead of the model's. */
function explain(state: NodeState, change: Exclude<Effect, PinChange>, either: Either): string | undefined {
  const follow = (each: NodeState) =>
    change.type === "relay" ? changeRelay(each, change) : changeAlarm(each, change);
  const atMs = state.nowMs;
  if (follow(copyOf(state)) !== undefined) advance(state, atMs + TOLERANCE_MS, either);
  state.nowMs = atMs;
  return follow(state);
}

function changePin(
  state: NodeState,
  { isOn, mayPause, name }: PinChange & { readonly mayPause: boolean },
  either: Either,
): string | undefined {
  const output = state.outputs.get(name);
  if (output === undefined) return isOn ? `${name} went on, but does not exist` : undefined;
  if (output.isOn === isOn || (!isOn && noteGuardedOff(state, output))) return undefined;
  const atMs = state.nowMs;
  if (verdictOf(state, output).isOn === !isOn) advance(state, atMs + TOLERANCE_MS, either, mayPause);
  const verdict = verdictOf(state, output);
  state.nowMs = atMs;
  if (verdict.isOn === !isOn) {
    return `${name} went ${isOn ? "on" : "off"}, but should stay ${isOn ? "off" : "on"}: ${verdict.why}`;
  }
  notePin(state, output, isOn);
  return undefined;
}
