import {
  channelOf,
  describeQuantity,
  describeSeconds,
  type ThermostatRule,
} from "@pi-controller/device-model";
import { Regulator } from "@pi-controller/device-model/regulator";
import type { RuleSpec, ThermostatSpec } from "../contract/index.ts";
import { type EngineComponents, outputProblem, type RunningRule } from "./running-rule.ts";

export { SUSPENDED } from "@pi-controller/device-model/regulator";

interface Components extends EngineComponents {
  readonly onFired: () => void;
}

/** The enabled thermostats among these rules. */
export function thermostatRules(specs: readonly RuleSpec[]): ThermostatRule[] {
  return specs.flatMap(({ displayName, enabled, name, onStale = "off", staleAfterSeconds, thermostat }) =>
    enabled && thermostat !== undefined
      ? { name, displayName, settings: { ...thermostat, onStale, staleAfterSeconds } }
      : [],
  );
}

/** A thermostat rule. It runs a regulator, whose target people can change through the rule's device. */
export class Thermostat implements RunningRule {
  readonly #components: Components;
  readonly #name: string;
  readonly #spec: ThermostatSpec;
  readonly #regulator: Regulator;

  constructor(
    components: Components,
    { name, onStale = "off", staleAfterSeconds }: RuleSpec,
    spec: ThermostatSpec,
  ) {
    this.#components = components;
    this.#name = name;
    this.#spec = spec;
    this.#regulator = new Regulator(
      { ...components, onSwitched: components.onFired },
      { ...spec, onStale, staleAfterSeconds, owner: { type: "rule", name } },
    );
  }

  start(): void {
    // First, so that it never regulates to a target that someone has replaced.
    this.#components.devices.attachRegulator(this.#name, this.#regulator);
    this.#regulator.start();
  }

  stop(): void {
    this.#components.devices.attachRegulator(this.#name, undefined);
    this.#regulator.stop();
  }

  lostInput(): string | undefined {
    return this.#regulator.sensorProblem;
  }

  problem(): string | undefined {
    return outputProblem(this.#components, this.#spec.output) ?? this.#regulator.sensorProblem;
  }

  activity(): string | undefined {
    const { devices, now } = this.#components;
    const { channel, mode, output, sensor } = this.#spec;
    const { source, text: reason, until } = devices.stateOf(output).reason ?? {};
    const left = until === undefined ? undefined : roughly(Date.parse(until) - now());
    if ((source === "command" || source === "fallback") && left !== undefined)
      return `Overridden for another ${left}`;
    const { isActive, readingText, sensorProblem, target } = this.#regulator;
    if (typeof target !== "number") return "Switched off";
    if (readingText === undefined)
      return sensorProblem === undefined ? "Waiting for the first reading" : undefined;
    const doing = `${isActive ? (mode === "heat" ? "Heating" : "Cooling") : "Idle"} at ${readingText}`;
    if (source === "shortest-time") return `${doing}; ${reason} ends in ${left}`;
    if (source === "interlock") return `${doing}; ${devices.nameOf(output)} is held off: ${reason}`;
    if (target === this.#spec.target) return doing;
    return `${doing}; its target is now ${describeQuantity(target, channelOf(devices.get(sensor), channel, "thermostat"))}`;
  }
}

function roughly(durationMs: number): string {
  return describeSeconds(
    durationMs > 90_000 ? Math.ceil(durationMs / 60_000) * 60 : Math.max(1, Math.ceil(durationMs / 1_000)),
  );
}
