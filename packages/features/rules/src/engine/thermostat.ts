import type { DeviceState } from "@pi-controller/device-model";
import { errorMessage, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { RuleSpec, ThermostatSpec } from "../contract/index.ts";
import { describeSeconds } from "../describe.ts";
import { Input } from "./input.ts";
import { setOutput } from "./outputs.ts";
import type { EngineComponents, RunningRule } from "./running-rule.ts";

const RETRY_MS = 5_000;

interface Components extends EngineComponents {
  readonly onFired: () => void;
}

/** Whether the output should be on. Within the band around the target, it stays as it is. */
function demands({ hysteresis, mode, target }: ThermostatSpec, reading: number, isOn: boolean): boolean {
  const shortfall = mode === "heat" ? target - reading : reading - target;
  return isOn ? shortfall > -hysteresis / 2 : shortfall >= hysteresis / 2;
}

/** A two-point controller. All of its times are monotonic. */
export class Thermostat implements RunningRule {
  readonly #components: Components;
  readonly #rule: RuleSpec;
  readonly #spec: ThermostatSpec;
  readonly #input: Input;
  readonly #timer: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  #output: DeviceState | undefined;
  #switchedMs = Number.NEGATIVE_INFINITY;
  #overriddenUntilMs = Number.NEGATIVE_INFINITY;
  /** Set from a command until the output follows it, or it is time to try again. */
  #isSwitching = false;
  #isStopped = false;
  #failure: string | undefined;

  constructor(components: Components, rule: RuleSpec, spec: ThermostatSpec) {
    this.#components = components;
    this.#rule = rule;
    this.#spec = spec;
    this.#timer = new SingleTimer(components.clock, () => {
      this.#isSwitching = false;
      this.#control();
    });
    this.#input = new Input(
      components,
      {
        device: spec.sensor,
        channel: spec.channel,
        use: "thermostat",
        staleAfterSeconds: rule.staleAfterSeconds,
      },
      { onValue: () => this.#control(), onLost: () => this.#onSensorLost() },
    );
  }

  start(): void {
    const { devices } = this.#components;
    this.#subscriptions.add(devices.watch([this.#spec.output], (_name, state) => this.#onOutput(state)));
    this.#input.start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
    this.#subscriptions.end();
    this.#input.stop();
  }

  problem(): string | undefined {
    const { output } = this.#spec;
    if (this.#output?.status === "stopped") return `An emergency stop holds ${output}`;
    if (this.#output?.status === "failed")
      return `${output} has failed: ${this.#output.problem ?? "no reason given"}`;
    return this.#failure ?? this.#input.problem;
  }

  activity(): string | undefined {
    const overrideMs = this.#overriddenUntilMs - this.#components.clock.monotonic();
    if (overrideMs > 0) return `Overridden for another ${roughly(overrideMs)}`;
    const { problem, text } = this.#input;
    if (text === undefined) return problem === undefined ? "Waiting for the first reading" : undefined;
    const isOn = isSwitchedOn(this.#output);
    const doing = `${isOn ? (this.#spec.mode === "heat" ? "Heating" : "Cooling") : "Idle"} at ${text}`;
    const waitMs = this.#wanted() === isOn ? 0 : this.#waitMs();
    return waitMs > 0
      ? `${doing}; its shortest time ${isOn ? "on" : "off"} ends in ${roughly(waitMs)}`
      : doing;
  }

  #onSensorLost(): void {
    if (this.#rule.onStale !== "keep") this.#overriddenUntilMs = Number.NEGATIVE_INFINITY;
    this.#control();
  }

  #onOutput(state: DeviceState): void {
    const nowMs = this.#components.clock.monotonic();
    const before = this.#output;
    this.#output = state;
    if (before === undefined || before.status === "unknown") {
      this.#switchedMs = Math.max(this.#switchedMs, this.#lastSwitchMs(state));
    } else {
      const hasSwitched = isSwitchedOn(state) !== isSwitchedOn(before);
      if (hasSwitched) {
        this.#isSwitching = false;
        this.#switchedMs = nowMs;
        this.#overriddenUntilMs = nowMs + (this.#isOverride(state) ? this.#spec.overrideSeconds * 1_000 : 0);
      }
    }
    this.#control();
  }

  /** A restart counts as a switching. That needs no stored time, and holds when the clock starts in 1970. */
  #lastSwitchMs({ changedAt, changedBy }: DeviceState): number {
    const { clock, now, restartedMs } = this.#components;
    if (changedAt === undefined || changedBy?.type === "restart") return restartedMs;
    return Math.max(restartedMs, clock.monotonic() - Math.max(now() - Date.parse(changedAt), 0));
  }

  #isOverride({ changedBy }: DeviceState): boolean {
    if (changedBy?.type === "rule") return changedBy.name !== this.#rule.name;
    return changedBy?.type === "user" || changedBy?.type === "mqtt";
  }

  #control(): void {
    if (this.#isStopped || this.#isSwitching) return;
    this.#timer.cancel();
    if (this.#output?.status !== "ok") return;
    const wanted = this.#wanted();
    if (wanted === isSwitchedOn(this.#output)) {
      this.#failure = undefined;
      return;
    }
    const waitMs = Math.max(this.#waitMs(), this.#overriddenUntilMs - this.#components.clock.monotonic());
    if (waitMs > 0) this.#timer.set(waitMs);
    else void this.#switch(wanted ? "on" : "off");
  }

  #wanted(): boolean {
    const { problem, value } = this.#input;
    const { onStale } = this.#rule;
    const isOn = isSwitchedOn(this.#output);
    if (value !== undefined) return demands(this.#spec, value, isOn);
    return problem === undefined || onStale === "keep" ? isOn : onStale === "on";
  }

  /** What is left of the shortest time. Without a sensor it switches off at once, but still spares a compressor an early start. */
  #waitMs(): number {
    const isOn = isSwitchedOn(this.#output);
    if (isOn && this.#input.problem !== undefined) return 0;
    const shortestMs = (isOn ? this.#spec.minOnSeconds : this.#spec.minOffSeconds) * 1_000;
    return this.#switchedMs + shortestMs - this.#components.clock.monotonic();
  }

  async #switch(value: "on" | "off"): Promise<void> {
    const { output } = this.#spec;
    this.#isSwitching = true;
    this.#timer.set(RETRY_MS);
    try {
      await setOutput(this.#components, this.#rule.name, { device: output, value });
      this.#failure = undefined;
      if (!this.#isStopped) this.#components.onFired();
    } catch (error) {
      this.#failure = `Could not switch ${output} ${value}: ${errorMessage(error)}`;
    }
  }
}

function isSwitchedOn(state: DeviceState | undefined): boolean {
  return state?.values["on"] === 1;
}

function roughly(durationMs: number): string {
  return describeSeconds(
    durationMs > 90_000 ? Math.ceil(durationMs / 60_000) * 60 : Math.ceil(durationMs / 1_000),
  );
}
