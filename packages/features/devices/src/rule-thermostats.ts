import type { Regulation, ThermostatRule } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";

/** This node's thermostat rules and their regulators. They are kept here because rules and devices load separately. */
export class RuleThermostats {
  /** Called after each change of `rules`. */
  onDefined: (() => void) | undefined;
  #rules: readonly ThermostatRule[] = [];
  readonly #regulators = new Map<string, Regulation>();
  readonly #listeners = new Map<string, (regulator: Regulation | undefined) => void>();

  get rules(): readonly ThermostatRule[] {
    return this.#rules;
  }

  define(rules: readonly ThermostatRule[]): void {
    this.#rules = rules;
    this.onDefined?.();
  }

  attach(rule: string, regulator: Regulation | undefined): void {
    if (regulator === undefined) this.#regulators.delete(rule);
    else this.#regulators.set(rule, regulator);
    this.#listeners.get(rule)?.(regulator);
  }

  /** Calls back with a rule's current regulator, and then with each change. Takes one listener for each rule. */
  followRegulator(rule: string, listener: (regulator: Regulation | undefined) => void): Unsubscribe {
    this.#listeners.set(rule, listener);
    listener(this.#regulators.get(rule));
    return () => void this.#listeners.delete(rule);
  }
}
