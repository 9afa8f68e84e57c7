import type { DeviceState, ThermostatDemand } from "@pi-controller/device-model";
import { Input } from "@pi-controller/device-model/input";
import { Subscriptions } from "@pi-controller/runtime";
import type { RuleSpec, ThermostatSpec } from "../contract/index.ts";
import { describeSeconds } from "../describe.ts";
import { type EngineComponents, outputProblem, type RunningRule } from "./running-rule.ts";

interface Components extends EngineComponents {
  readonly onFired: () => void;
}

/** The demand of a thermostat that is enabled but cannot run: its output is off, unless someone sets it. */
export const SUSPENDED: ThermostatDemand = {
  type: "thermostat",
  value: "off",
  problem: "it is suspended",
  minOnSeconds: 0,
  minOffSeconds: 0,
  overrideSeconds: Infinity,
};

/** Within the band around the target, the output stays as it is. */
function valueAt({ hysteresis, mode, target }: ThermostatSpec, reading: number): ThermostatDemand["value"] {
  const shortfall = mode === "heat" ? target - reading : reading - target;
  if (shortfall >= hysteresis / 2) return "on";
  return shortfall <= -hysteresis / 2 ? "off" : "keep";
}

/**
 * An on-off controller. It only states a demand: the output's controller enforces the minimum on and off times, and handles
 * overrides.
 */
export class Thermostat implements RunningRule {
  readonly #components: Components;
  readonly #rule: RuleSpec;
  readonly #spec: ThermostatSpec;
  readonly #input: Input;
  readonly #subscriptions = new Subscriptions();
  #output: DeviceState | undefined;

  constructor(components: Components, rule: RuleSpec, spec: ThermostatSpec) {
    this.#components = components;
    this.#rule = rule;
    this.#spec = spec;
    this.#input = new Input(
      components,
      {
        device: spec.sensor,
        channel: spec.channel,
        use: "thermostat",
        staleAfterSeconds: rule.staleAfterSeconds,
      },
      { onValue: () => this.#demand(), onLost: () => this.#demand() },
    );
  }

  start(): void {
    const { devices } = this.#components;
    this.#subscriptions.add(devices.watch([this.#spec.output], (_name, state) => this.#onOutput(state)));
    this.#demand();
    this.#input.start();
  }

  stop(): void {
    this.#subscriptions.end();
    this.#input.stop();
    this.#components.devices.demand(this.#spec.output, this.#rule.name, undefined);
  }

  problem(): string | undefined {
    return outputProblem(this.#components, this.#spec.output) ?? this.#input.problem;
  }

  activity(): string | undefined {
    const { source, text: reason, until } = this.#output?.reason ?? {};
    const left = until === undefined ? undefined : roughly(Date.parse(until) - this.#components.now());
    if ((source === "command" || source === "fallback") && left !== undefined)
      return `Overridden for another ${left}`;
    const { problem, text } = this.#input;
    if (text === undefined) return problem === undefined ? "Waiting for the first reading" : undefined;
    const isOn = isSwitchedOn(this.#output);
    const doing = `${isOn ? (this.#spec.mode === "heat" ? "Heating" : "Cooling") : "Idle"} at ${text}`;
    if (source === "shortest-time") return `${doing}; ${reason} ends in ${left}`;
    return source === "interlock" ? `${doing}; ${this.#spec.output} is held off: ${reason}` : doing;
  }

  #demand(): void {
    const { minOffSeconds, minOnSeconds, output, overrideSeconds } = this.#spec;
    const { problem, value: reading } = this.#input;
    const withoutReading = problem === undefined ? "keep" : this.#rule.onStale;
    const value = reading === undefined ? withoutReading : valueAt(this.#spec, reading);
    const limits = { minOnSeconds, minOffSeconds, overrideSeconds };
    this.#components.devices.demand(output, this.#rule.name, {
      type: "thermostat",
      value,
      problem,
      ...limits,
    });
  }

  #onOutput(state: DeviceState): void {
    const before = this.#output;
    this.#output = state;
    const isOwn = state.changedBy?.type === "rule" && state.changedBy.name === this.#rule.name;
    if (isOwn && before !== undefined && isSwitchedOn(state) !== isSwitchedOn(before))
      this.#components.onFired();
  }
}

function isSwitchedOn(state: DeviceState | undefined): boolean {
  return state?.values["on"] === 1;
}

function roughly(durationMs: number): string {
  return describeSeconds(
    durationMs > 90_000 ? Math.ceil(durationMs / 60_000) * 60 : Math.max(1, Math.ceil(durationMs / 1_000)),
  );
}
