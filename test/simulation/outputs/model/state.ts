import type { InputSettings, Reading, RuleSpec, SwitchSettings } from "./events.ts";

// All times are on the world's monotonic clock, in ms, unless their names say "wall".

/** A moment that the manual does not fix exactly. */
export interface Range {
  readonly earliestMs: number;
  readonly latestMs: number;
}

export interface Command {
  readonly isOn: boolean;
  readonly rule?: string | undefined;
  readonly givenAtMs: number;
  /** The node's `clock.offsetMs` at that moment. */
  readonly offsetMs: number;
  /** When it was first given, by the node's clock. A restart does not change that. */
  readonly wallMs: number;
  readonly forMs?: number | undefined;
  /** When it took effect. Undefined while a command to go on waits. */
  readonly sinceMs?: number | undefined;
  /** Only after a restart: what the longest time on counts from. */
  readonly onSinceMs?: number | undefined;
}

/** The command to be on that was in force when a process ended. */
export interface LastCommand {
  readonly command: Command;
  readonly bootId: string;
  readonly endedAtMs: number;
  /** The node's `clock.offsetMs` at that moment. */
  readonly offsetMs: number;
}

export interface Output {
  readonly name: string;
  settings: SwitchSettings;
  /** As observed at the pin. */
  isOn: boolean;
  /** When it went on. `maxOnSeconds` counts from then. */
  onSinceMs?: number | undefined;
  /** How long the command that switched it on had to wait. */
  waitedMs?: number | undefined;
  /** When it last went off. The dead time of its interlock counts from then. */
  wentOff: Range;
  /** When it last went on or off. A thermostat's shortest times count from then. */
  switched: Range;
  command?: Command | undefined;
  /** What rules without their input have asked for since that command. */
  fallbacks: readonly Command[];
  /** Each rule's last "on", oldest first. It applies again after an interruption, if the rule's condition still holds. */
  claims: readonly Command[];
  last?: LastCommand | undefined;
  /** Its settings at the start. Undefined if it was added, or a person has operated it, since. */
  cardSettings?: SwitchSettings | undefined;
  /** After an old card, until a person operates it. */
  isHeld: boolean;
  /** Its command when a starting node learned of a stop. */
  beforeStop?: { readonly atMs: number; readonly command: Command | undefined } | undefined;
  /** False once something has set it since the start. */
  mayRestore: boolean;
  /** It has to go off before anything else happens to it. */
  mustGoOff: boolean;
}

export interface Rule {
  readonly spec: RuleSpec;
  readonly author: string;
  readonly isEnabled: boolean;
  /** The unit of its input when it was saved or enabled. */
  readonly unit: string | undefined;
  status: "inactive" | "running" | "no-author" | "other-unit" | "old-card";
  /** Whether nobody has saved it since the start. */
  isFromCard: boolean;
  isOutdated: boolean;
  /** Only while it is running. */
  run?: RuleRun | undefined;
  readonly savedAtWallMs: number;
  firedAtWallMs?: number | undefined;
}

export interface RuleRun {
  input: "awaited" | "present" | "lost";
  lostAtMs?: number | undefined;
  reading?: Reading | undefined;
  /** `met`: the condition holds, but the rule has not fired for it. */
  condition: "unmet" | "met" | "fired";
  firesAtMs?: number | undefined;
  /** The latest time of day that it has fired or skipped. */
  handledWallMs?: number | undefined;
}

export interface Input {
  readonly settings: InputSettings;
  /** Undefined while it is unknown. */
  readonly reading?: Reading | undefined;
}

/** One state that a node may be in. It is plain data, so that it can be copied and compared. */
export interface NodeState {
  nowMs: number;
  phase: "down" | "starting" | "ready";
  bootId: string;
  startedAtMs: number;
  isStopped: boolean;
  /** Whether a past stop may still keep outputs off at the next start. */
  mayRecallStop: boolean;
  /** Until then, an output may be late in going on. */
  graceEndsAtMs: number;
  clock: { readonly offsetMs: number; readonly isKnown: boolean };
  /** Set after a jump of the clock: the latest moment for the node to notice which times are due. */
  clockCheckAtMs?: number | undefined;
  users: readonly string[];
  readonly outputs: Map<string, Output>;
  readonly rules: Map<string, Rule>;
  readonly inputs: Map<string, Input>;
  /** By interlock: when the dead time after an output that was edited or deleted ends. */
  readonly pauses: Map<string, Range>;
  /** An image of its card, which is about to be written back. */
  image?: NodeState | undefined;
}

/** Asked where the manual allows two outcomes. The model is then run once with each answer. */
export type Either = () => boolean;

export function initialState(): NodeState {
  return {
    nowMs: 0,
    phase: "down",
    bootId: "",
    startedAtMs: 0,
    isStopped: false,
    mayRecallStop: false,
    graceEndsAtMs: 0,
    clock: { offsetMs: 0, isKnown: false },
    users: [],
    outputs: new Map(),
    rules: new Map(),
    inputs: new Map(),
    pauses: new Map(),
  };
}

export function wallTimeOf({ clock, nowMs }: NodeState): number {
  return nowMs + clock.offsetMs;
}

export function inAnyOrder<Item>(items: readonly Item[], either: Either): Item[] {
  const ordered: Item[] = [];
  for (const item of items) {
    let index = ordered.length;
    while (index > 0 && either()) index--;
    ordered.splice(index, 0, item);
  }
  return ordered;
}

/** Copies what the model changes in place. That is many times faster than `structuredClone`. */
export function copyOf(state: NodeState): NodeState {
  const mapped = <Value>(
    map: ReadonlyMap<string, Value>,
    copy: (value: Value) => Value,
  ): Map<string, Value> => new Map(Array.from(map, ([name, value]) => [name, copy(value)]));
  return {
    ...state,
    outputs: mapped(state.outputs, (output) => ({ ...output })),
    rules: mapped(state.rules, (rule) => ({ ...rule, run: rule.run && { ...rule.run } })),
    inputs: new Map(state.inputs),
    pauses: new Map(state.pauses),
  };
}
