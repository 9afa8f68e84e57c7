import type { Clock, Unsubscribe } from "@pi-controller/runtime";
import { COMPRESSOR_MIN_OFF_SECONDS } from "./classes.ts";
import type { ThermostatDemand } from "./demand.ts";
import type { DeviceState } from "./device.ts";
import type { DeviceDirectory } from "./directory.ts";
import { Input } from "./input.ts";
import type { Regulation, RegulatorSettings, Setpoint } from "./thermostat.ts";

export interface RegulatorComponents {
  readonly clock: Clock;
  readonly devices: Pick<DeviceDirectory, "demand" | "get" | "nameOf" | "observe" | "stateOf" | "watch">;
  readonly now: () => number;
  /** Called when it has switched its output. */
  readonly onSwitched?: () => void;
  /** Replaces on-off control. */
  readonly law?: ControlLaw | undefined;
}

export interface ControlInput {
  readonly target: number;
  readonly reading: number;
  readonly output: DeviceState | undefined;
}

/** Turns readings into a value for the output. */
export interface ControlLaw {
  /** See `Regulation.power`. */
  readonly power: number;
  decide(input: ControlInput): Pick<ThermostatDemand, "level" | "value">;
  /** Called instead of `decide` while there is no target or no reading. */
  pause(): void;
}

export interface RegulatorOptions extends RegulatorSettings {
  readonly owner: { readonly type: "rule" | "device"; readonly name: string };
  readonly target: Setpoint;
  /** Whether `minOffSeconds` is known to be the owner's choice. A rule is stored with its defaults, so it cannot tell. */
  readonly isMinOffChosen?: boolean;
}

const USUAL_MIN_OFF_SECONDS = 60;

/** The demand of a thermostat that is enabled but cannot run: its output is off, unless someone sets it. */
export const SUSPENDED: ThermostatDemand = {
  type: "thermostat",
  value: "off",
  problem: "it is suspended",
  minOnSeconds: 0,
  minOffSeconds: 0,
  overrideSeconds: Infinity,
};

/**
 * Controls one output. It only states a demand: the output's controller enforces the minimum on and off times, and handles
 * overrides, so a new target restarts neither. It cannot be started a second time.
 */
export class Regulator implements Regulation {
  readonly #components: RegulatorComponents;
  readonly #options: RegulatorOptions;
  readonly #input: Input;
  #target: Setpoint;
  #output: DeviceState | undefined;
  #listener: (() => void) | undefined;
  #unwatch: Unsubscribe | undefined;

  constructor(components: RegulatorComponents, options: RegulatorOptions) {
    const { channel, sensor, staleAfterSeconds } = options;
    const onInput = () => {
      this.#demand();
      this.#listener?.();
    };
    this.#components = components;
    this.#options = options;
    this.#target = options.target;
    this.#input = new Input(
      components,
      { device: sensor, channel, use: "thermostat", staleAfterSeconds },
      { onValue: onInput, onLost: onInput },
    );
  }

  get target(): Setpoint {
    return this.#target;
  }

  get reading(): number | undefined {
    return this.#input.value;
  }

  /** Such as "21.5 °C". */
  get readingText(): string | undefined {
    return this.#input.text;
  }

  get sensorProblem(): string | undefined {
    return this.#input.problem;
  }

  get isActive(): boolean {
    const { level, on = level ?? 0 } = this.#output?.values ?? {};
    return on > 0;
  }

  get power(): number | undefined {
    return this.#components.law?.power;
  }

  start(): void {
    const { devices } = this.#components;
    this.#unwatch = devices.watch([this.#options.output], (_name, state) => this.#onOutput(state));
    this.#demand();
    this.#input.start();
  }

  stop(): void {
    this.#unwatch?.();
    this.#unwatch = undefined;
    this.#input.stop();
    this.#components.law?.pause();
    this.#components.devices.demand(this.#options.output, this.#demandKey, undefined);
  }

  setTarget(target: Setpoint): void {
    this.#target = target;
    this.#demand();
  }

  listen(listener: (() => void) | undefined): void {
    this.#listener = listener;
  }

  /** A device may have the name of a rule that sets the same output. */
  get #demandKey(): string {
    const { name, type } = this.#options.owner;
    return type === "rule" ? name : `device ${name}`;
  }

  #demand(): void {
    if (this.#unwatch === undefined) return;
    const { output, owner } = this.#options;
    const demand = { ...this.#wish(), ...(owner.type === "device" && { device: owner.name }) };
    this.#components.devices.demand(output, this.#demandKey, demand);
  }

  #wish(): ThermostatDemand {
    const { minOnSeconds, onStale, overrideSeconds } = this.#options;
    const minOffSeconds = this.#minOffSeconds();
    const common = { type: "thermostat", minOnSeconds, minOffSeconds, overrideSeconds } as const;
    const { problem, value: reading } = this.#input;
    const { law } = this.#components;
    if (typeof this.#target !== "number" || reading === undefined) law?.pause();
    if (this.#target === "suspended") return SUSPENDED;
    const sensor =
      reading === undefined && problem === undefined ? ({ isStarting: true } as const) : { problem };
    // A user who switches the heating off expects that to happen at once.
    if (this.#target === "off") return { ...common, ...sensor, value: "off", minOnSeconds: 0 };
    if (reading === undefined)
      return { ...common, ...sensor, value: problem === undefined ? "keep" : onStale };
    const decided = law?.decide({ target: this.#target, reading, output: this.#output });
    return { ...common, ...sensor, ...(decided ?? { value: valueAt(this.#options, this.#target, reading) }) };
  }

  /** A switch that cools may start a compressor, unless its class says that it is something else. */
  #minOffSeconds(): number {
    const { isMinOffChosen = false, minOffSeconds, mode, output } = this.#options;
    if (isMinOffChosen || minOffSeconds !== USUAL_MIN_OFF_SECONDS) return minOffSeconds;
    const { class: outputClass = "outlet", kind } = this.#components.devices.get(output) ?? {};
    const mayBeCompressor =
      outputClass === "cooler" || (mode === "cool" && kind === "switch" && outputClass === "outlet");
    return mayBeCompressor ? COMPRESSOR_MIN_OFF_SECONDS : minOffSeconds;
  }

  #onOutput(state: DeviceState): void {
    const wasActive = this.#output === undefined ? undefined : this.isActive;
    this.#output = state;
    const { isThermostat = false, name, type } = state.changedBy ?? {};
    const { owner } = this.#options;
    const isOwn = type === "rule" && name === owner.name && isThermostat === (owner.type === "device");
    if (isOwn && wasActive === !this.isActive) this.#components.onSwitched?.();
    this.#listener?.();
  }
}

/** Within the band around the target, the output stays as it is. */
function valueAt(
  { hysteresis, mode }: RegulatorSettings,
  target: number,
  reading: number,
): ThermostatDemand["value"] {
  const shortfall = mode === "heat" ? target - reading : reading - target;
  if (shortfall >= hysteresis / 2) return "on";
  return shortfall <= -hysteresis / 2 ? "off" : "keep";
}
