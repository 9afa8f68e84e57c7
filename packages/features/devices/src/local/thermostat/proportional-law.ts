import type { RegulatorSettings } from "@pi-controller/device-model";
import type { ControlInput, ControlLaw } from "@pi-controller/device-model/regulator";
import { type Clock, SingleTimer } from "@pi-controller/runtime";
import type { Pid } from "./pid.ts";

/** A change of power by this much, as after a new target, starts a new cycle at once. */
const POWER_JUMP = 0.5;

interface Components {
  readonly clock: Clock;
  readonly pid: Pid;
  /** It has to decide again, although there is no new reading. */
  readonly onDue: () => void;
}

type Options = Pick<RegulatorSettings, "minOffSeconds" | "minOnSeconds" | "mode"> & {
  readonly cycleSeconds: number;
};

/** Its times are on the monotonic clock. */
interface Cycle {
  readonly power: number;
  readonly offAtMs: number;
  readonly endMs: number;
  /** The time on that it leaves to the next cycle, because a pulse or a gap would have been too short. */
  readonly owedMs: number;
}

/** Gives a PID controller's power to a dimmer as its level, and to a switch as its time on in each cycle. */
export class ProportionalLaw implements ControlLaw {
  power = 0;
  readonly #components: Components;
  readonly #options: Options;
  readonly #timer: SingleTimer;
  #cycle: Cycle | undefined;

  constructor(components: Components, options: Options) {
    this.#components = components;
    this.#options = options;
    this.#timer = new SingleTimer(components.clock, components.onDue);
  }

  decide({ output, reading, target }: ControlInput): ReturnType<ControlLaw["decide"]> {
    const { clock, pid } = this.#components;
    const atMs = clock.monotonic();
    const sign = this.#options.mode === "heat" ? 1 : -1;
    const source = output?.status === "ok" ? output.reason?.source : undefined;
    const isObeyed = source === "thermostat" || source === "shortest-time";
    // The integral has to be able to climb past a rule's minimum level.
    const isAtMinimum = source === "standing" && (output?.values["level"] ?? 0) > 0;
    const power = pid.update({
      atMs,
      isObeyed: isObeyed || isAtMinimum,
      reading: sign * reading,
      target: sign * target,
    });
    this.power = isObeyed ? power : 0;
    if (output?.values["on"] === undefined) {
      const level = Math.round(power * 100);
      return { value: level > 0 ? "on" : "off", level };
    }
    const { endMs, offAtMs } = this.#cycleAt(atMs, power);
    this.#timer.set(Math.ceil((atMs < offAtMs ? offAtMs : endMs) - atMs));
    return { value: atMs < offAtMs ? "on" : "off" };
  }

  pause(): void {
    this.power = 0;
    this.#cycle = undefined;
    this.#timer.cancel();
    this.#components.pid.pause();
  }

  #cycleAt(nowMs: number, power: number): Cycle {
    const last = this.#cycle;
    if (last !== undefined && nowMs < last.endMs && Math.abs(power - last.power) < POWER_JUMP) {
      this.#cycle = power === 0 ? { ...last, offAtMs: Math.min(last.offAtMs, nowMs), owedMs: 0 } : last;
      return this.#cycle;
    }
    const { cycleSeconds, minOffSeconds, minOnSeconds } = this.#options;
    const cycleMs = cycleSeconds * 1_000;
    const wantedMs = power * cycleMs + (power > 0 && power < 1 ? (last?.owedMs ?? 0) : 0);
    const onMs =
      wantedMs < minOnSeconds * 1_000 ? 0 : cycleMs - wantedMs < minOffSeconds * 1_000 ? cycleMs : wantedMs;
    this.#cycle = { power, offAtMs: nowMs + onMs, endMs: nowMs + cycleMs, owedMs: wantedMs - onMs };
    return this.#cycle;
  }
}
