// The output state that a rule requests while a condition holds. The output's controller weighs this against commands and
// limits.

export interface ThermostatDemand {
  readonly type: "thermostat";
  /** `keep` leaves the output as it is, as within the band around the target. */
  readonly value: "on" | "off" | "keep";
  /** The percentage that `on` means for a dimmer; by default 100. */
  readonly level?: number | undefined;
  /** Why it cannot regulate, such as a lost sensor. Switching off then ignores the minimum on-time. */
  readonly problem?: string | undefined;
  /** Set while it waits for its first reading. */
  readonly isStarting?: true;
  readonly minOnSeconds: number;
  readonly minOffSeconds: number;
  /** How long a command overrides it. May be infinite. */
  readonly overrideSeconds: number;
  /** The name of the thermostat, if it is a device and not a rule. */
  readonly device?: string | undefined;
}

/** The condition of a triggered rule still holds, so its last command applies again after an interruption. */
export interface HoldingDemand {
  readonly type: "holding";
}

/** A triggered rule has lost its input. This counts as a command that ends when the input is back. */
export interface FallbackDemand {
  readonly type: "fallback";
  /** `withdraw` is no command. It only ends the rule's own command to be on. */
  readonly value: "on" | "off" | "withdraw";
  readonly problem: string;
}

/** A triggered rule is suspended. What it has switched on goes off, since the rule that would do that is often suspended too. */
export interface SuspendedDemand {
  readonly type: "suspended";
}

/**
 * The condition of a standing rule holds. When the demand begins, it ends an earlier command for the opposite state; otherwise
 * commands win. Among several demands off wins, and otherwise the highest value.
 */
export interface StandingDemand {
  readonly type: "standing";
  /** A number is in the unit of the device's first channel. Only covers take `open` and `close`. */
  readonly value: number | "on" | "off" | "open" | "close";
  /** Only given to covers, which move when a demand begins and not when it resumes. */
  readonly onset?: Onset | undefined;
}

/**
 * How a rule came to find its condition true. `live`: it saw the change. `late`: the change fell into a gap in its input, or the
 * rule has just been saved. `resumed`: it may have been true all along, as after a restart.
 */
export type Onset = "live" | "late" | "resumed";

/** The condition of a standing rule has become false. Unlike a withdrawal, this lets another rule's demand move a cover. */
export interface EndedDemand {
  readonly type: "ended";
}

/** The condition of a standing rule has become unknown. It precedes the withdrawal, so that the output can give the right reason. */
export interface InterruptedDemand {
  readonly type: "interrupted";
}

export type Demand =
  | ThermostatDemand
  | StandingDemand
  | EndedDemand
  | InterruptedDemand
  | HoldingDemand
  | FallbackDemand
  | SuspendedDemand;
