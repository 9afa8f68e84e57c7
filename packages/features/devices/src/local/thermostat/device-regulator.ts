import { describeSeconds, type Regulation, type Setpoint } from "@pi-controller/device-model";
import { Regulator, type RegulatorComponents } from "@pi-controller/device-model/regulator";
import { type Side, settingDefaults, sidesOf } from "../../contract/index.ts";
import { halfDeadBandOf, regulatorSettingsOf } from "../../kinds/thermostat.ts";
import type { DeviceRecord } from "../../records.ts";
import { tidy } from "../driver.ts";
import { pidCode, proportionalCode } from "../lazy-code.ts";
import type { Protections } from "../protection/protections.ts";
import type { SavedStates } from "../saved-states.ts";
import type { Pid } from "./pid.ts";
import { NEARLY_FULL_POWER, type Rise, RiseCheck } from "./rise-check.ts";

/** How often the integrals may cause a write to the card. They are also saved when the peer stops. */
const SAVE_EVERY_MS = 3_600_000;

interface Components extends RegulatorComponents {
  readonly protections: Pick<Protections, "find">;
  readonly saved: Pick<SavedStates, "get" | "set" | "setInPassing">;
}

interface RunningSide extends Side {
  readonly regulator: Regulator;
  readonly riseCheck: RiseCheck;
  readonly pid: Pid | undefined;
}

/** Runs a regulator and a rise check for each output of a thermostat device. It never asks for heating and cooling at once. */
export class DeviceRegulator implements Regulation {
  readonly #components: Components;
  readonly #record: DeviceRecord;
  readonly #sides: readonly RunningSide[];
  #listener: (() => void) | undefined;
  #savedMs: number;

  constructor(components: Components, record: DeviceRecord) {
    this.#components = components;
    this.#record = record;
    this.#savedMs = components.clock.monotonic();
    this.#sides = sidesOf(record.settings).map((side) => this.#create(side));
  }

  get reading(): number | undefined {
    return this.#sides[0]?.regulator.reading;
  }

  get sensorProblem(): string | undefined {
    return this.#sides[0]?.regulator.sensorProblem;
  }

  /** A proportional side also counts as active between its pulses. */
  get activeSide(): Side | undefined {
    return this.#sides.find((side) => this.#isWorking(side) || (side.regulator.power ?? 0) > 0);
  }

  get isActive(): boolean {
    return this.activeSide !== undefined;
  }

  get power(): number | undefined {
    return this.#record.settings.pid && Math.max(...this.#sides.map(({ regulator }) => regulator.power ?? 0));
  }

  start(): void {
    for (const { regulator } of this.#sides) regulator.start();
  }

  stop(): void {
    for (const { regulator, riseCheck } of this.#sides) {
      riseCheck.reset();
      regulator.stop();
    }
  }

  /** The progress of the rise checks, by output. */
  snapshot(): Record<string, Rise | undefined> {
    return Object.fromEntries(this.#sides.map(({ output, riseCheck }) => [output, riseCheck.snapshot()]));
  }

  resume(rises: Readonly<Record<string, Rise>>): void {
    for (const { output, riseCheck } of this.#sides) {
      const rise = rises[output];
      if (rise !== undefined) riseCheck.resume(rise);
    }
  }

  /** The listener has to call `setTarget`, which brings both sides up to date. */
  listen(listener: (() => void) | undefined): void {
    this.#listener = listener;
  }

  setTarget(target: Setpoint): void {
    for (const side of this.#sides) {
      side.regulator.setTarget(typeof target === "number" ? this.#targetOf(side, target) : target);
      this.#checkRise(side);
      this.#saveIntegral(side);
    }
  }

  #create(side: Side): RunningSide {
    const { clock, saved } = this.#components;
    const { id, name, settings } = this.#record;
    const notify = (): void => this.#listener?.();
    const options = { ...regulatorSettingsOf(settings), ...side };
    const { cycleSeconds = settingDefaults.thermostat.cycleSeconds } = settings.pid ?? {};
    const pid = settings.pid && new pidCode.loaded.Pid(settings.pid, saved.get(id).integrals?.[side.mode]);
    const law =
      pid &&
      new proportionalCode.loaded.ProportionalLaw(
        { clock, pid, onDue: notify },
        { ...options, cycleSeconds },
      );
    const regulator = new Regulator(
      { ...this.#components, law },
      {
        ...options,
        isMinOffChosen: settings.minOffSeconds !== undefined,
        owner: { type: "device", name },
        target: "off",
      },
    );
    regulator.listen(notify);
    return { ...side, pid, regulator, riseCheck: new RiseCheck(clock, () => this.#trip(side)) };
  }

  /** With two sides, each starts at its edge of the dead band, and waits until the other's output is off. */
  #targetOf(side: RunningSide, target: number): Setpoint {
    const { settings } = this.#record;
    const halfBand = halfDeadBandOf(settings);
    if (halfBand === undefined) return target;
    if (this.#sides.some((other) => other !== side && this.#isWorking(other))) return "off";
    const sign = side.mode === "heat" ? 1 : -1;
    if (side.pid === undefined)
      return tidy(target - sign * (halfBand - regulatorSettingsOf(settings).hysteresis / 2));
    // Otherwise the two integrals could take turns working against each other.
    const isPastTarget = this.reading !== undefined && sign * (this.reading - target) >= 0;
    return isPastTarget && (!side.regulator.isActive || this.#isDimmer(side))
      ? "off"
      : target - sign * halfBand;
  }

  /** A fan at a rule's minimum speed is not cooling, and must not keep the heater off. */
  #isWorking(side: RunningSide): boolean {
    const { reason } = this.#components.devices.stateOf(side.output);
    return side.regulator.isActive && !(this.#isDimmer(side) && reason?.source === "standing");
  }

  /** A switch finishes its pulse, which protects a compressor. */
  #isDimmer({ output }: Side): boolean {
    return this.#components.devices.get(output)?.kind === "dimmer";
  }

  #checkRise({ mode, output, regulator, riseCheck }: RunningSide): void {
    const { isActive, power = 1, reading, target } = regulator;
    const isTripped = this.#components.devices.stateOf(output).protection?.trip !== undefined;
    riseCheck.observe({
      settings: this.#record.settings,
      mode,
      target: typeof target === "number" && !isTripped ? target : undefined,
      reading,
      isActive: isActive && power >= NEARLY_FULL_POWER,
    });
  }

  #trip({ mode, output }: Side): void {
    const { riseWithinSeconds = 0, sensor = "" } = this.#record.settings;
    const change = mode === "cool" ? "fall" : "rise";
    const text = `tripped because ${this.#components.devices.nameOf(sensor)} did not ${change} in ${describeSeconds(riseWithinSeconds)} of ${mode}ing`;
    this.#components.protections.find(output)?.trip({ cause: "no-rise", text });
  }

  #saveIntegral({ mode, pid }: RunningSide): void {
    const { clock, saved } = this.#components;
    const { id } = this.#record;
    const before = saved.get(id);
    if (pid === undefined || pid.integral === (before.integrals?.[mode] ?? 0)) return;
    const state = { ...before, integrals: { ...before.integrals, [mode]: pid.integral } };
    saved.setInPassing(id, state);
    if (clock.monotonic() - this.#savedMs < SAVE_EVERY_MS) return;
    this.#savedMs = clock.monotonic();
    saved.set(id, state);
  }
}
