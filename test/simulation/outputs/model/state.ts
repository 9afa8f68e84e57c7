import type {
  ClimateSettings,
  CoverCommand,
  CoverSettings,
  Ending,
  Hold,
  InputSettings,
  Keep,
  Reading,
  RelayChange,
  RuleSpec,
  SwitchSettings,
} from "./events.ts";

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
  /** A rule's "on" that is timed, or that its last action for the output ends. */
  readonly isShared?: boolean;
  /** The commands to be on that it has replaced, oldest first. They end with it. */
  readonly earlier?: readonly Command[];
  /** When it took effect. Undefined while a command to go on waits. */
  readonly sinceMs?: number | undefined;
  /** Only after a restart: what the longest time on counts from. */
  readonly onSinceMs?: number | undefined;
  /** It is an override from before a reboot. */
  readonly isResumed?: boolean;
}

/** A person's command that overruled a thermostat or standing rules when a process ended. */
export interface Override extends Omit<LastCommand, "offsetMs"> {
  readonly clock: NodeClock;
  readonly isRegulated: boolean;
  /** The rules that wanted the output on. */
  readonly rules: readonly string[];
}

/** The command to be on that was in force when a process ended. */
export interface LastCommand {
  readonly command: Command;
  readonly bootId: string;
  readonly endedAtMs: number;
  /** The node's `clock.offsetMs` at that moment. */
  readonly offsetMs: number;
}

/** An output that the guard looks after until the next peer does. */
export interface Kept {
  /** When the guard gives up waiting for that peer. */
  readonly until: Range;
  /** When its time runs out. */
  readonly limitMs: number;
  /** Whether a kill would leave it as it is. Only matters during a hang. */
  readonly outlastsKill: boolean;
  /** When its pin went off. It counts as on until the next peer has looked at it. */
  readonly offAtMs?: number;
}

/** All but `clear` block. `starting`: the rule waits for its first readings. */
export type BlockStatus = "clear" | "starting" | "unknown" | "holds";

export interface Trip {
  readonly cause: "limit" | "block" | "no-rise" | "old-card";
  /** The rule and position of a latching block. */
  readonly rule?: string | undefined;
  readonly hold?: Hold | undefined;
}

/** A device that can be blocked and can trip. */
export interface Protected {
  readonly name: string;
  lifts: readonly { readonly rule: string; readonly untilMs: number }[];
  trip?: Trip | undefined;
}

export interface Output extends Protected {
  settings: SwitchSettings;
  /** As observed at the pin. */
  isOn: boolean;
  /** When it went on. `maxOnSeconds` counts from then. */
  onSinceMs?: number | undefined;
  /** The node's `clock.offsetMs` when it went on. */
  onOffsetMs?: number;
  /** The command that switched it on, if one did. */
  onBy?: Pick<Command, "rule"> | undefined;
  /** How much of `maxOnSeconds` it had used when a block that cannot be checked paused it. */
  usedMs?: number | undefined;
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
  kept?: Kept | undefined;
  override?: Override | undefined;
  /** The rules whose first demands after a start do not end a resumed override. */
  overruled?: { readonly rules: readonly string[]; readonly untilMs: number } | undefined;
  /** The rules that may be on the card as having reached its longest time on, and those whose demands have yet to come back. */
  expired?: { readonly onCard: readonly string[]; readonly awaited: readonly string[] } | undefined;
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
  author: string;
  readonly isEnabled: boolean;
  /** The units of its inputs when it was saved or enabled. */
  readonly units: Readonly<Record<string, string | undefined>>;
  /** `other-unit`: an input of its condition has changed its unit. `trigger-unit`: that of its trigger or thermostat has. */
  status: "inactive" | "running" | "no-author" | "other-unit" | "trigger-unit" | "old-card";
  /** Whether nobody has saved it since the start. */
  isFromCard: boolean;
  isOutdated: boolean;
  /** Whether its block has held, and is not known to have ended. That outlasts a restart. */
  isBlocking: boolean;
  /** Only in the moment in which it is saved. */
  isJustSaved: boolean;
  /** Only while it is running. */
  run?: RuleRun | undefined;
  /** Its state in the previous process, until the next one runs its rules. */
  before?: (Pick<Rule, "run" | "status"> & { readonly demands: readonly Demand[] }) | undefined;
  /** Its run when the last process ended, until it starts again. */
  memory?: RuleRun | undefined;
  /** The parts of its state that the card had at the start. A rule that has changed too often has none. */
  onCard?: readonly string[] | undefined;
  /** The outputs that it only switches off, and leaves as they are without its input, because they need not fail safe. */
  spared?: readonly string[] | undefined;
  /** Whether it has ever reported an interrupted sequence. */
  hasReported?: boolean;
  readonly savedAtWallMs: number;
  firedAtWallMs?: number | undefined;
  /** When its `if` last skipped a time. Unlike a firing, this does not outlast a save. */
  skippedAtWallMs?: number;
  /** Whether its card says that a sequence was waiting. */
  unfinished?: "certainly" | "perhaps" | undefined;
}

export type RunningRule = Rule & { readonly run: RuleRun };

/** One input, as a rule or thermostat sees it. */
export interface Feed {
  input: "awaited" | "present" | "lost";
  lostAtMs?: number | undefined;
  /** When a sensor's reading was taken, as long as it is present. */
  readAtMs?: number | undefined;
  reading?: Reading | undefined;
}

/** Undefined is unknown. */
export type Truth = boolean | undefined;

/** What a rule last made of its condition. */
export interface Judgement {
  readonly truth: Truth;
  readonly feeds: Readonly<Record<string, Readonly<Feed>>>;
  /** Inner parts first. `hasHeld` is for the hysteresis, and `wasFalse` tells what a part was before `sinceMs`. */
  readonly parts: readonly {
    readonly hasHeld: boolean;
    readonly wasFalse: boolean;
    readonly sinceMs?: number;
    /** Its `sinceMs` from before a restart, which it gets back if its first readings agree. */
    readonly resumed?: { readonly sinceMs: number; readonly untilMs: number } | undefined;
  }[];
  readonly durationEndsAtMs: number;
  /** The next edge of a window. */
  readonly edgeWallMs: number;
  /** Whether a duration runs whose true beginning the rule has not seen. */
  readonly mayBeOverdue: boolean;
  /** Whether it holds however long those durations have really run. */
  readonly hasBegun: boolean;
  /** Whether it would be false even if the durations that run were over. */
  readonly hasEnded: boolean;
}

/** How a condition came to hold: while the rule watched, unseen but recently, or perhaps long ago. */
export type Onset = "live" | "late" | "resumed";

export interface Wait {
  readonly next: number;
  readonly endsAtMs: number;
  /** Infinite if the time was unconfirmed when it began. */
  readonly endsAtWallMs: number;
}

/** An "on" that a rule's actions have given, and not taken back. */
export interface Effect {
  readonly device: string;
  readonly untilMs: number | undefined;
  /** When a limit or another command was going to end it sooner. */
  readonly limitMs?: number | undefined;
  /** False if something else may have ended it. */
  readonly isCertain: boolean;
  readonly repeatsAtMs?: number | undefined;
}

/** How a rule's process ended. */
export interface Outage extends Omit<LastCommand, "command"> {
  readonly how: Ending;
  /** The devices that the rule kept at a value then. */
  readonly demanded: readonly string[];
}

/** Its feed is that of its trigger or sensor. */
export interface RuleRun extends Feed {
  judgement?: Judgement | undefined;
  /** Its trigger waits for the first readings of its `if`. */
  isDeferred: boolean;
  wasSkipped: boolean;
  wait?: Wait | undefined;
  effects?: readonly Effect[] | undefined;
  /** The node's `clock.offsetMs` when its actions or its phase last moved on. */
  stepOffsetMs?: number | undefined;
  /** Only once its process has ended. */
  outage?: Outage;
  /** Its run in the last process, while its actions or its off delay may still go on. */
  interrupted?: RuleRun | undefined;
  owedDelay?: RuleRun | undefined;
  /** Its block was clear before a restart, which counts until its first readings. */
  isBridging?: boolean;
  /** Set once a sequence device has been started. It is on while it waits, and until `timedUntilMs`. */
  started?: { readonly atMs: number; readonly timedUntilMs: number } | undefined;
  /** An "off, wait, on" from before the restart. `endsAtMs` is the latest that its wait can end. */
  pause?: (Wait & { readonly devices: readonly string[]; readonly isSettled: boolean }) | undefined;
  /** It has not finished that pause. */
  owesReport?: boolean;
  /** It held before the restart, so its next firing only gives its outputs their states back. */
  restores?: "awaited" | "due" | undefined;
  /** The outputs that its current actions are limited to. */
  only?: readonly string[] | undefined;
  /** Of a standing rule: its condition was last false before the restart. */
  isCatchingUp?: boolean;
  /** A person has moved its cover since the restart. */
  isOvertaken?: boolean;
  /** Of a standing rule. `delayed`: its off delay runs. `stale`: `onStale` applies. */
  phase: "idle" | "holding" | "delayed" | "stale";
  delayEndsAtMs?: number | undefined;
  block?: {
    readonly status: BlockStatus;
    readonly sawFalse: boolean;
    readonly onsetMs: number | undefined;
    /** The end of its off delay. */
    readonly endsAtMs: number | undefined;
  };
  /** When it began to wait for first readings, which may have been in an earlier process. */
  waitingSinceMs: number;
  /** Whether the time for those was already over when it started. */
  isOverdue?: boolean;
  /** What it will mean if its condition or trigger turns out to hold. */
  onset: Onset;
  /** `met`: the condition holds, but the rule has not fired for it. */
  condition: "unmet" | "met" | "fired";
  firesAtMs?: number | undefined;
  /** Its trigger's value and `firesAtMs` from before a restart, until its first reading. */
  resumed?: { readonly value: number | undefined; readonly firesAtMs: number | undefined } | undefined;
  /** The latest time of day that it has fired or skipped. */
  handledWallMs?: number | undefined;
}

export interface Input {
  readonly settings: InputSettings;
  /** Undefined while it is unknown. */
  readonly reading?: Reading | undefined;
}

export interface Demand extends Keep {
  readonly rule: string;
  readonly isExpired: boolean;
}

export interface Order {
  readonly value: CoverCommand;
  /** How often it may still switch a relay on, and until when. */
  readonly runsLeft: number;
  readonly byMs: number;
  /** Whether it has to. */
  readonly isCertain: boolean;
}

export interface Cover extends Protected {
  readonly settings: CoverSettings;
  startedAtMs: number;
  order?: Order | undefined;
  /** The relay that is on. */
  run?:
    | { readonly relay: RelayChange["relay"]; readonly earliestEndMs: number; readonly latestEndMs: number }
    | undefined;
  offAtMs: Readonly<Partial<Record<RelayChange["relay"], number>>>;
  contact?: { readonly isClosed: boolean; readonly sinceMs: number } | undefined;
  /** After an old card, rules may be unable to move it until a person has. */
  mayBeHeld?: boolean;
  /** Where a block or trip holds it, and whether it has been sent there since its relays last began to work. */
  lock?: { readonly hold: Hold; readonly isSent: boolean } | undefined;
  /** When a door's latest block began, so that each block moves the door at most once. */
  onsetMs?: number | undefined;
  /** The order that an orderly end of the last process has interrupted, and that a shutter may still finish. */
  unfinished?: Order["value"] | undefined;
  /** A rule's order that waits for the first readings of a block. */
  waiting?: "open" | "close" | undefined;
}

interface TargetOverride {
  readonly target: number | "off";
  readonly givenAtMs: number;
  readonly sinceWallMs: number;
  readonly untilWallMs: number;
  /** The standing rules that it overrules, and those that have ended since the node started. */
  readonly overruled: readonly string[];
  readonly ended: readonly string[];
}

/** How long a thermostat has heated without a rise. */
export interface Rise {
  readonly lowest: number;
  readonly hasRisen: boolean;
  readonly heatedMs: number;
  /** Set while more time is being added. */
  readonly sinceMs?: number | undefined;
  /** A fingerprint of the thermostat's inputs at the last rise check. */
  readonly facts: string;
  readonly clock: NodeClock;
  readonly looksAtMs: number;
}

/** A thermostat device. Nothing else sets its output. */
export interface Climate {
  readonly name: string;
  readonly settings: ClimateSettings;
  feed: Feed;
  /** Whether it had lost its sensor when the last process ended. */
  wasBlind?: boolean;
  rise?: Rise | undefined;
  /** The state that a planned restart passes on to the next process. */
  earlierRise?: Rise | undefined;
  isOff: boolean;
  isManual: boolean;
  /** The last target of its schedule while the time was known. */
  lastTarget?: number | undefined;
  manualTarget?: number | undefined;
  override?: TargetOverride | undefined;
  /** An override that has ended, but may still be on the card. */
  savedOverride?: TargetOverride | undefined;
  /** After an old card, until a person sets or edits it. */
  isHeld: boolean;
}

/** The alarm of the node's one rule with an `alert`. */
export interface Alarm {
  /** Undefined if a crash or an old card may have lost its last change. */
  readonly isRaised: boolean | undefined;
  readonly changedAtMs: number;
  readonly editedAtMs?: number;
  /** Since the node started. */
  readonly beginnings: number;
}

export interface NodeClock {
  readonly offsetMs: number;
  readonly isKnown: boolean;
}

/** One state that a node may be in. It is plain data, so that it can be copied and compared. */
export interface NodeState {
  nowMs: number;
  /** How the names of its own devices begin. */
  namePrefix: string;
  /** Its rules as its card listed them, and then the new ones. Starting them in every order would take too long. */
  ruleOrder: readonly string[];
  phase: "down" | "starting" | "ready";
  bootId: string;
  startedAtMs: number;
  isStopped: boolean;
  /** Whether the guard holds state for the next process. Its rules then start when it is ready. */
  isHandingOver: boolean;
  /** Whether a past stop may still keep outputs off at the next start. */
  mayRecallStop: boolean;
  /** Until then, an output may be late in going on. */
  graceEndsAtMs: number;
  clock: NodeClock;
  /** The clock before a jump, until a thermostat must have noticed that. */
  oldClock?: (NodeClock & { readonly jumpedAtMs: number; readonly untilMs: number }) | undefined;
  /** Set after a jump of the clock: the latest moment for the node to notice which times are due. */
  clockCheckAtMs?: number | undefined;
  users: readonly string[];
  readonly outputs: Map<string, Output>;
  readonly rules: Map<string, Rule>;
  readonly inputs: Map<string, Input>;
  /** What standing rules want, even of devices that do not exist here. */
  demands: readonly Demand[];
  readonly covers: Map<string, Cover>;
  climate?: Climate | undefined;
  alarm: Alarm;
  /** By interlock: when the dead time after an output that was edited or deleted ends. */
  readonly pauses: Map<string, Range>;
  /** While rules are starting: the answers that are the same for all of them. */
  answers?: Readonly<Record<string, boolean>> | undefined;
  /** An image of its card, which is about to be written back. */
  image?: NodeState | undefined;
}

/** Asked where the manual allows two outcomes. The model is then run once with each answer. */
export interface Either {
  (): boolean;
  /** Marks a point from which only the state matters, so that the checker follows equal states only once. */
  merge(): void;
}

export function initialState(): NodeState {
  return {
    nowMs: 0,
    namePrefix: "",
    ruleOrder: [],
    phase: "down",
    bootId: "",
    startedAtMs: 0,
    isStopped: false,
    isHandingOver: false,
    mayRecallStop: false,
    graceEndsAtMs: 0,
    clock: { offsetMs: 0, isKnown: false },
    users: [],
    outputs: new Map(),
    rules: new Map(),
    inputs: new Map(),
    demands: [],
    alarm: { isRaised: false, changedAtMs: 0, beginnings: 0 },
    covers: new Map(),
    pauses: new Map(),
  };
}

export function wallTimeOf({ clock, nowMs }: NodeState): number {
  return nowMs + clock.offsetMs;
}

/** Asks once for all rules that start together, since separate answers would multiply. */
export function askOnce(state: NodeState, question: string, either: Either): boolean {
  const answer = state.answers?.[question] ?? either();
  state.answers = { ...state.answers, [question]: answer };
  return answer;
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
    covers: mapped(state.covers, (cover) => ({ ...cover })),
    climate: state.climate && { ...state.climate, feed: { ...state.climate.feed } },
    inputs: new Map(state.inputs),
    pauses: new Map(state.pauses),
  };
}
