// What the model is told about one node. It is written from the manual, and imports nothing from the product.

export interface SwitchSettings {
  readonly gpio: number;
  readonly afterRestart: "off" | "on" | "last";
  readonly class?: "heater" | "pump" | undefined;
  readonly maxOnSeconds?: number | undefined;
  readonly afterMaxOn?: "trip" | "off" | undefined;
  readonly interlock?: string | undefined;
  readonly deadTimeMs?: number | undefined;
}

export interface SetAction {
  readonly type: "set";
  readonly device: string;
  /** `open` and `close` are for covers. */
  readonly value: "on" | "off" | "toggle" | "open" | "close";
  readonly forSeconds?: number | undefined;
}

export type Action = SetAction | { readonly type: "wait"; readonly forSeconds: number };

export interface Keep {
  readonly device: string;
  readonly value: "on" | "off" | "open" | "close" | number;
}

/** Where a block holds a cover. */
export type Hold = "open" | "close" | "stop";

/** A switch or thermostat by its name, or a cover. */
export type BlockEntry = string | { readonly device: string; readonly value: Hold };

/** A group, a comparison of a device, or a window with both edges. */
export interface Condition {
  readonly all?: Condition[];
  readonly any?: Condition[];
  readonly not?: Condition;
  readonly device?: string;
  readonly is?: "on" | "off";
  /** A string names a number device. */
  readonly above?: number | string;
  readonly below?: number | string;
  readonly hysteresis?: number;
  readonly after?: string;
  readonly before?: string;
  readonly forSeconds?: number | undefined;
}

export interface CoverSettings {
  readonly travelSeconds: number;
  /** Only for a shutter. */
  readonly deadTimeMs?: number;
}

export type CoverCommand = "open" | "close" | "stop" | "toggle" | number;

/** The settings of a thermostat device. */
export interface ClimateSettings extends Thermostat, Pick<RuleSpec, "onStale" | "staleAfterSeconds"> {
  readonly schedule?: { readonly at: string; readonly target: number }[] | undefined;
  readonly riseWithinSeconds?: number | undefined;
}

export interface ClimateCommand {
  readonly value: "on" | "off" | "manual" | "auto" | number;
  readonly forSeconds?: number | undefined;
}

interface InputTrigger {
  readonly device: string;
  readonly forSeconds?: number | undefined;
}

export type Trigger =
  | (InputTrigger & { readonly type: "change"; readonly to?: "on" | "off" })
  | (InputTrigger & {
      readonly type: "reading";
      readonly above?: number;
      readonly below?: number;
      readonly hysteresis: number;
    })
  | { readonly type: "time"; readonly at: string; readonly timeZone: "Europe/Berlin" };

export interface Thermostat {
  readonly sensor: string;
  readonly output: string;
  readonly mode: "heat" | "cool";
  readonly target: number;
  readonly hysteresis: number;
  readonly minOnSeconds: number;
  readonly minOffSeconds: number;
  readonly overrideSeconds: number;
}

/** A rule as a user writes it: a thermostat, a trigger with actions, a sequence, or a standing rule. */
export interface RuleSpec {
  readonly name: string;
  readonly onStale: "off" | "on" | "keep" | undefined;
  readonly staleAfterSeconds?: number | undefined;
  readonly kind?: "sequence";
  readonly thermostat?: Thermostat;
  readonly when?: Trigger;
  readonly if?: Condition | undefined;
  readonly actions?: Action[];
  readonly while?: Condition;
  readonly keep?: Keep[];
  readonly block?: BlockEntry[];
  readonly reset?: "manual" | undefined;
  readonly whileUnknown?: "allow" | undefined;
  readonly alert?: { readonly title: string; readonly severity: "warning" };
  /** The id of the node that runs a rule without outputs. */
  readonly node?: string;
  readonly offDelaySeconds?: number | undefined;
}

/** A contact, a sensor, a virtual switch or a number. */
export interface InputSettings {
  readonly unit: string;
  /** Only for a sensor. */
  readonly intervalSeconds?: number | undefined;
}

/** A sensor's reading, a number, or a 0 or 1. */
export interface Reading {
  readonly value: number;
  /** The unit in which it was taken, whatever the node believes. */
  readonly unit: string;
  /** When a sensor was read, by its own node's clock. */
  readonly wallMs: number | undefined;
}

/** How a process stops controlling its outputs. `off` is an orderly stop or a power cut. A `kill` follows each `hang`. */
export type Ending = "off" | "restart" | "kill" | "hang";

export interface End {
  readonly how: Ending;
  /** The devices that show as stopped, which they do for up to a second after a stop is cleared. */
  readonly stopped: readonly string[];
}

/** What other nodes know of a device: the rules that can block it, and its trip. */
export interface CopiedProtection {
  readonly name: string;
  readonly rules: readonly string[];
  readonly trip?: { readonly rule?: string | undefined; readonly position?: number | undefined } | undefined;
}

export type NodeEvent =
  | {
      readonly type: "started";
      readonly bootId: string;
      readonly namePrefix: string;
      readonly ruleOrder: readonly string[];
      /** Whether the last process got as far as saving its snapshots. The model predicts their content. */
      readonly hasSnapshots: boolean;
      /** By rule, the parts of its state that the card has. The model predicts their values. */
      readonly onCard: Readonly<Record<string, readonly string[]>>;
    }
  | ({ readonly type: "ended" } & End)
  | { readonly type: "card-copied" | "card-restored" }
  /** Another node has shown it these settings and enabled rules, which are newer than its card. */
  | {
      readonly type: "newer-copy";
      readonly switches: Readonly<Record<string, object>>;
      readonly rules: readonly object[];
      readonly protections: readonly CopiedProtection[];
    }
  /** The node has checked for emergency stops. */
  | { readonly type: "ready"; readonly hasMissedStop: boolean }
  /** It has heard of a stop that came and went while it was cut off. */
  | { readonly type: "past-stop" }
  | { readonly type: "stop"; readonly isStopped: boolean }
  /** `offsetMs` is the node's time minus the world's monotonic time. It is a guess while the node does not know the time. */
  | { readonly type: "clock"; readonly offsetMs: number; readonly isKnown: boolean }
  /** The features are told that the time has become known, or unknown. */
  | { readonly type: "clock-announced" }
  /** The node has read its clock, so it may have noticed a jump. */
  | { readonly type: "clock-read" }
  | { readonly type: "switch-saved"; readonly name: string; readonly settings: SwitchSettings }
  | { readonly type: "rule-saved"; readonly spec: RuleSpec; readonly author: string }
  | { readonly type: "rule-enabled"; readonly name: string; readonly author: string }
  | { readonly type: "switch-deleted"; readonly name: string }
  | { readonly type: "rule-disabled" | "rule-deleted"; readonly name: string }
  | { readonly type: "users"; readonly names: readonly string[] }
  | { readonly type: "command"; readonly action: SetAction }
  /** A rule has reported what its interrupted sequence left off. */
  | { readonly type: "interruption-reported"; readonly name: string }
  | { readonly type: "sequence-command"; readonly name: string; readonly isOn: boolean }
  | { readonly type: "reset"; readonly name: string }
  | { readonly type: "lift"; readonly name: string; readonly forSeconds: number }
  | { readonly type: "cover-saved"; readonly name: string; readonly settings: CoverSettings }
  | { readonly type: "cover-command"; readonly name: string; readonly value: CoverCommand }
  /** The wire of a garage door's contact has changed. */
  | { readonly type: "cover-contact"; readonly name: string; readonly isClosed: boolean }
  | { readonly type: "climate-saved"; readonly name: string; readonly settings: ClimateSettings }
  | { readonly type: "climate-command"; readonly command: ClimateCommand }
  /** The node has learned of an input, on any node. Without settings, it was deleted. */
  | { readonly type: "input-saved"; readonly name: string; readonly settings: InputSettings | undefined }
  | { readonly type: "input-value"; readonly name: string; readonly reading: Reading }
  /** A read has failed, or the input's node is out of reach. */
  | { readonly type: "input-unknown"; readonly name: string };

export interface PinChange {
  readonly type: "pin";
  readonly name: string;
  readonly isOn: boolean;
}

/** A relay of a cover. */
export interface RelayChange {
  readonly type: "relay";
  readonly name: string;
  readonly relay: "open" | "close" | "pulse";
  readonly isOn: boolean;
}

export interface AlarmChange {
  readonly type: "alarm";
  readonly isRaised: boolean;
}

/** What a node does, and the model has to explain. */
export type Effect = PinChange | RelayChange | AlarmChange;
