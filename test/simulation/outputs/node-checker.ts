import { changeAlarm, lateAlarm } from "./model/alarms.ts";
import { type Breach, breachBy, lastingBreach } from "./model/breaches.ts";
import { changeRelay, lateCover } from "./model/covers.ts";
import type { Effect, NodeEvent, PinChange } from "./model/events.ts";
import { endGuarding, noteGuardedOff, wrongGuard } from "./model/guard.ts";
import { advance, changesBy } from "./model/node.ts";
import { notePin, verdictOf } from "./model/outputs.ts";
import { forgottenPause } from "./model/pauses.ts";
import { copyOf, type Either, initialState, type NodeState } from "./model/state.ts";

/** Timers are rounded to whole milliseconds, so a pin may change this much before or after its time. */
const TOLERANCE_MS = 5;
/** Absorbs the rounding of sums of times. */
const EPSILON_MS = 0.001;
/** Only bounds time and memory. A restart leaves a few open questions for each rule, and their answers multiply. */
const MAX_STATES = 5_000;
const ALREADY_FOLLOWED = new Error("Other answers have led to the same state");

/** Changes a state, and returns what the pins contradict in it, if anything. */
type Step = (state: NodeState, either: Either) => Breach | undefined;
/** Steps that follow each other. */
type Course = readonly Step[];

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
    const isLater = atMs - TOLERANCE_MS > this.#lastMs + TOLERANCE_MS;
    this.#lastMs = atMs;
    const problem = isLater ? this.#take([[passTime(atMs - TOLERANCE_MS)]]) : undefined;
    return problem ?? this.#take(coursesOf(atMs, happenings));
  }

  /** Keeps the states that any of the courses leads to. */
  #take(courses: readonly Course[]): Breach | undefined {
    const results = courses.map((course) => followCourse(this.#states, course));
    const left = results.flatMap(({ states }) => states);
    if (left.length === 0) return merged(results.flatMap(({ problems }) => problems));
    this.#states = distinct(left);
    return this.#states.length > MAX_STATES
      ? ofOutputs(`the model allows more than ${MAX_STATES} states`)
      : undefined;
  }
}

/** Lets time pass while no pin changes. */
function passTime(toMs: number): Step {
  return (state, either) => {
    advance(state, toMs, either);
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
  };
}

/** The orders in which the happenings of one moment may count. */
function coursesOf(atMs: number, happenings: readonly (NodeEvent | Effect)[]): Course[] {
  // Two timers that end together are still two causes, and a pin may follow both. Rounding can even put them in two moments.
  const pins = happenings.filter((each) => each.type === "pin");
  const hasChangedTwice = new Set(pins.map(({ name }) => name)).size < pins.length;
  const effects = happenings.filter(isEffect);
  const catchUp = unchecked((state, either) => advance(state, state.nowMs, either));
  const courseWith = (early: readonly Effect[]): Course => [
    unchecked((state, either) =>
      advance(
        state,
        atMs + EPSILON_MS,
        either,
        () => hasChangedTwice || pins.some((pin) => isAllowed(state, pin)),
      ),
    ),
    ...happenings.flatMap((event): Step[] => {
      if (isEffect(event))
        return early.includes(event) ? [(state, either) => followEffect(state, event, either)] : [];
      const happen = changesBy(event).map(unchecked);
      return hasChangedTwice ? happen : [...happen, catchUp];
    }),
    (state, either) => {
      const ofGuard = wrongGuard(state);
      if (ofGuard !== undefined) return ofOutputs(ofGuard);
      endGuarding(state);
      for (const change of effects) {
        const breach = early.includes(change) ? undefined : followEffect(state, change, either);
        if (breach !== undefined) return breach;
      }
      return undefined;
    },
  ];
  // So are two events, or a timer and an event, if a pin or the alarm has changed in between.
  const passing = [
    ...(hasChangedTwice ? pins.slice(0, 1) : []),
    ...effects.filter(({ type }) => type === "alarm").slice(0, -1),
  ];
  return passing.length > 0 ? [courseWith([]), courseWith(passing)] : [courseWith([])];
}

/** A step that no pin can contradict. */
function unchecked(change: (state: NodeState, either: Either) => void): Step {
  return (state, either) => {
    change(state, either);
    return undefined;
  };
}

/** Most answers lead to equal states. Unless those are merged at once, the questions of all steps multiply. */
function followCourse(
  before: readonly NodeState[],
  course: Course,
): { states: readonly NodeState[]; problems: Breach[] } {
  let states = before;
  const problems: Breach[] = [];
  for (const step of course) {
    const outcomes = states.flatMap((state) => everyOutcome(state, step));
    const left: NodeState[] = [];
    for (const { problem, state } of outcomes) {
      if (problem === undefined) left.push(state);
      else problems.push(problem);
    }
    // Comparing states costs more than a step, so it only pays after one that has branched.
    states = outcomes.length > states.length && step !== course.at(-1) ? distinct(left) : left;
  }
  return { states, problems };
}

function distinct(states: NodeState[]): NodeState[] {
  return states.length < 2 ? states : [...new Map(states.map((state) => [keyOf(state), state])).values()];
}

function followEffect(state: NodeState, change: Effect, either: Either): Breach | undefined {
  const problem = change.type === "pin" ? changePin(state, change, either) : explain(state, change, either);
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
  const seen = new Set<string>();
  for (let answers = untried.pop(); answers !== undefined; answers = untried.pop()) {
    const state = copyOf(before);
    const given: boolean[] = [];
    const points: number[] = [];
    const ask = (): boolean => {
      const answer = answers[given.length];
      if (answer === undefined) untried.push([...given, true]);
      given.push(answer ?? false);
      return answer ?? false;
    };
    const merge = (): void => {
      const hasAsked = given.length > (points.at(-1) ?? 0);
      points.push(given.length);
      // Until its answers run out, a run only repeats an earlier one.
      if (!hasAsked || given.length < answers.length) return;
      const key = `${points.length} ${keyOf(state)}`;
      if (seen.has(key)) throw ALREADY_FOLLOWED;
      seen.add(key);
    };
    try {
      outcomes.push({ state, problem: step(state, Object.assign(ask, { merge })) });
    } catch (error) {
      if (error !== ALREADY_FOLLOWED) throw error;
    }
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

function isAllowed(state: NodeState, { isOn, name }: PinChange): boolean {
  const output = state.outputs.get(name);
  return output !== undefined && verdictOf(state, output).isOn !== !isOn;
}

function changePin(state: NodeState, change: PinChange, either: Either): string | undefined {
  const { isOn, name } = change;
  const output = state.outputs.get(name);
  if (output === undefined) return isOn ? `${name} went on, but does not exist` : undefined;
  if (output.isOn === isOn || (!isOn && noteGuardedOff(state, output))) return undefined;
  const atMs = state.nowMs;
  // In small steps, because another timer may end what this one allows.
  for (let earlyMs = 1; earlyMs <= TOLERANCE_MS && !isAllowed(state, change); earlyMs++)
    advance(state, atMs + earlyMs, either, () => isAllowed(state, change));
  const verdict = verdictOf(state, output);
  state.nowMs = atMs;
  if (verdict.isOn === !isOn) {
    return `${name} went ${isOn ? "on" : "off"}, but should stay ${isOn ? "off" : "on"}: ${verdict.why}`;
  }
  notePin(state, output, isOn);
  return undefined;
}
