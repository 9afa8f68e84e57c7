import type { LineLevel } from "@pi-controller/hardware";
import {
  firstLineOf,
  type GpioMode,
  offLevelOf,
  type PwmMode,
  type SafeTransaction,
} from "@pi-controller/hardware/schemas";
import { fixedPwmAt } from "../../resources/pwm-methods.ts";
import type { BaseParts } from "../base-parts.ts";
import type { Reservation } from "../reservation.ts";
import { asHardwareError } from "../writing/hardware-calls.ts";
import type { Pins } from "../writing/pins.ts";
import { type SafeState, type Situation, safeConfig, safeStateOf } from "./safe-state.ts";
import { SafeTransactions } from "./safe-transactions.ts";

/** Long enough that the automatic retries of a forced release do not give up on a device. */
const GIVE_UP_AFTER_MS = 60_000;

interface Parts
  extends Pick<BaseParts, "hardware" | "calls" | "changes" | "clock" | "logger" | "onFault" | "registry"> {
  readonly pins: Pins;
  /** Called when a pin or device has reached its safe state, unless it has been written since. */
  readonly onSafe: (reservation: Reservation, situation: Situation) => void;
}

interface Plan {
  readonly reservation: Reservation;
  readonly line: number;
  readonly state: SafeState;
  readonly situation: Situation;
  /** The pin's call number; a later call supersedes this one. */
  readonly call: number;
  /** Set where the pin is made safe by its PWM channel alone: see `PwmOutput.fixedFunction`. */
  readonly channel: PwmMode | undefined;
}

type Attempt = Pick<Plan, "call" | "reservation" | "situation">;

/** Puts pins and bus devices into their safe states. */
export class SafeStateController {
  readonly #parts: Parts;
  readonly #transactions: SafeTransactions;
  /** When the attempts began to fail, in monotonic ms, for each reservation whose last attempt failed. */
  readonly #unsafe = new WeakMap<Reservation, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#transactions = new SafeTransactions(parts);
  }

  /**
   * Puts pins into their safe states, and releases those whose lease has ended. Plain outputs are handled in one driver
   * call for the header and one for each expander, issued before this returns, so that no earlier write can land after
   * it. One pin's failure does not affect the others. Devices on a bus are sent their safe transactions.
   *
   * @returns the reservations that are not safe and need a retry, with `fault` set
   */
  async makeSafe(
    reservations: readonly Reservation[],
    situation: Situation,
  ): Promise<readonly Reservation[]> {
    const plans = reservations.flatMap((reservation) => this.#plan(reservation, situation) ?? []);
    const drivenTogether = plans.filter(({ reservation, state }) => isPlainDrive(reservation, state));
    const inputsTogether =
      situation === "stopped"
        ? plans.filter(({ reservation, state }) => reservation.pin.use === "output" && state.kind === "input")
        : [];
    const together = [
      ...byBoard(drivenTogether).map((group) => this.#driveTogether(group)),
      ...byBoard(inputsTogether).map((group) => this.#makeInputs(group)),
    ];
    const alone = plans
      .filter((plan) => !drivenTogether.includes(plan) && !inputsTogether.includes(plan))
      .map((plan) => this.#safely(plan, () => this.#makeOneSafe(plan)));
    const devices = reservations.flatMap((reservation) => {
      const { safeTransaction } = reservation.record;
      return safeTransaction === undefined
        ? []
        : [this.#makeDeviceSafe(reservation, safeTransaction, situation)];
    });
    const results = await Promise.all([
      ...together,
      ...[...alone, ...devices].map(async (one) => [await one]),
    ]);
    return results.flat().filter((failed) => failed !== undefined);
  }

  /**
   * Whether an ended reservation may be dropped although its safe state keeps failing. Its device or expander may have been removed,
   * or may never accept its safe transaction.
   */
  mayGiveUp(reservation: Reservation): boolean {
    const sinceMs = this.#unsafe.get(reservation);
    const isOnBus = reservation.line === null || reservation.isOnExpander;
    if (sinceMs === undefined || reservation.phase !== "ended" || !isOnBus) return false;
    return this.#parts.clock.monotonic() - sinceMs >= GIVE_UP_AFTER_MS;
  }

  /** @returns the reservation if the transaction failed */
  async #makeDeviceSafe(
    reservation: Reservation,
    transaction: SafeTransaction,
    situation: Situation,
  ): Promise<Reservation | undefined> {
    const { pin } = reservation;
    const { call, sent } = this.#transactions.send(reservation, transaction);
    try {
      await this.#parts.calls.answered(sent);
    } catch (error) {
      return this.#failed({ reservation, situation, call }, error);
    }
    this.#reached({ reservation, situation, call });
    pin.show(call, {});
    if (pin.isLast(call)) {
      pin.isStopped = situation === "stopped";
      pin.needsSafeState = false;
    }
    return undefined;
  }

  #plan(reservation: Reservation, situation: Situation): Plan | undefined {
    const { line, record, pin } = reservation;
    if (line === null) return undefined;
    const channel = this.#channelOf(line, record.mode);
    const { registry } = this.#parts;
    // Its terms may have changed since it was set up.
    registry.noteOffPull(reservation);
    const wanted = safeStateOf(record, situation, registry.offPulls.get(line));
    // Such a pin cannot become an input, so it is held at its off level.
    const state: SafeState =
      channel !== undefined && wanted.kind === "input"
        ? { kind: "drive", level: offLevelOf(record) }
        : wanted;
    // Nothing to do: inputs keep working during an emergency stop.
    if (state.kind === "leave" && situation === "stopped") return undefined;
    return { reservation, line, state, situation, call: pin.call(), channel };
  }

  #channelOf(line: number, mode: GpioMode): PwmMode | undefined {
    if (mode.kind !== "pwm" || mode.method !== "hardware") return undefined;
    return fixedPwmAt(line, this.#parts.hardware.pwm.outputs()) === undefined ? undefined : mode;
  }

  async #driveTogether(plans: readonly Plan[]): Promise<readonly (Reservation | undefined)[]> {
    const levels = plans.flatMap(({ line, state }): LineLevel[] =>
      state.kind === "drive" ? [{ line, level: state.level }] : [],
    );
    const written = this.#succeeded(this.#parts.hardware.gpio.write(levels));
    return Promise.all(
      plans.map((plan) =>
        this.#safely(plan, async () => {
          if (await written) await this.#letGo(plan);
          else await this.#makeOneSafe(plan);
        }),
      ),
    );
  }

  async #makeInputs(plans: readonly Plan[]): Promise<readonly (Reservation | undefined)[]> {
    const lines = new Map(
      plans.flatMap(({ line, reservation, state }) =>
        state.kind === "input" ? [[line, safeConfig(reservation.record, state)] as const] : [],
      ),
    );
    const configured = this.#succeeded(this.#parts.hardware.gpio.configure(lines));
    for (const { reservation } of plans) reservation.pin.use = "input";
    return Promise.all(
      plans.map((plan) =>
        this.#safely(plan, async () => {
          if (!(await configured)) await this.#makeOneSafe(plan);
        }),
      ),
    );
  }

  async #makeOneSafe(plan: Plan): Promise<void> {
    const { reservation, line, state, situation, call } = plan;
    const { hardware, calls } = this.#parts;
    const { pin, record } = reservation;
    if (plan.channel !== undefined) {
      await this.#steady(plan, plan.channel);
      return;
    }
    // After a failed call a signal may or may not be running; stopping an absent one is harmless.
    const mayHaveSignal = record.mode.kind === "pwm" && (pin.use === "pwm" || pin.use === "none");
    if (state.kind === "leave") {
      if (situation === "ended" && mayHaveSignal) this.#parts.pins.leaveOn(line);
      else await this.#letGo(plan);
      return;
    }
    let failure: unknown;
    if (mayHaveSignal) {
      await calls.answered(hardware.pwm.end(line)).catch((error: unknown) => {
        failure = error;
      });
      if (!pin.isLast(call)) return;
      pin.use = "none";
    }
    const config = safeConfig(record, state);
    const configured = hardware.gpio.configure(new Map([[line, config]]));
    pin.use = config.direction;
    await calls.answered(configured);
    // Best effort only: a signal that is still running would drive the line again.
    if (failure !== undefined) throw failure;
    await this.#letGo(plan);
  }

  /**
   * Holds a PWM channel at a constant level, and releases it if that is its idle level or the lease has ended. Setting the
   * channel also takes over a signal left by an earlier process. All driver calls are issued before this returns.
   */
  async #steady({ reservation: { pin }, line, state, situation }: Plan, mode: PwmMode): Promise<void> {
    const { hardware, calls } = this.#parts;
    const done: Promise<unknown>[] = [];
    if (state.kind === "drive") {
      const { frequencyHz } = pin.asked ?? mode;
      const still = { frequencyHz, dutyCycle: state.level === "high" ? 1 : 0, inverted: mode.inverted };
      done.push(hardware.pwm.set(line, "hardware", still));
      pin.use = "pwm";
    }
    // A disabled channel may fall to low whatever its polarity, which would switch an inverted load on.
    if (state.kind === "drive" && state.level === "low" && !mode.inverted) done.push(hardware.pwm.end(line));
    else if (situation === "ended") done.push(hardware.pwm.end(line, "as-is"));
    if (done.length > 1 || situation === "ended") pin.use = "none";
    await calls.answered(Promise.all(done));
  }

  /** Releases the line of an ended lease. This process no longer controls its state afterwards. */
  async #letGo({ reservation, line, state, situation, call }: Plan): Promise<void> {
    const { pin } = reservation;
    if (situation !== "ended" || pin.use === "none" || !pin.isLast(call)) return;
    const leave = state.kind === "input" && state.pull === "power-up" ? "input" : "as-is";
    await this.#parts.calls.answered(this.#parts.hardware.gpio.release(line, leave));
    pin.use = "none";
  }

  /** @returns the reservation if the work failed */
  async #safely(plan: Plan, work: () => Promise<void>): Promise<Reservation | undefined> {
    const { reservation, state, situation, call } = plan;
    const { pin } = reservation;
    try {
      await work();
    } catch (error) {
      return this.#failed(plan, error);
    }
    this.#reached(plan);
    if (!reservation.isDriven) return undefined;
    pin.asked = null;
    if (situation === "stopped") pin.isStopped = true;
    if (state.kind === "leave") return undefined;
    if (pin.show(call, state.kind === "drive" ? { level: state.level } : {})) {
      this.#parts.changes.driven(reservation, "safe");
    }
    return undefined;
  }

  /** Reports a failed attempt. It is logged once, and not on every retry. */
  #failed(attempt: Attempt, error: unknown): Reservation {
    const { call, reservation, situation } = attempt;
    const { clock, logger, onFault } = this.#parts;
    const { pin } = reservation;
    if (pin.isLast(call)) {
      pin.use = "none";
      pin.needsSafeState = situation === "stopped";
    }
    onFault(reservation, asHardwareError(error));
    if (!this.#unsafe.has(reservation)) {
      this.#unsafe.set(reservation, clock.monotonic());
      logger.error(
        { ...pinOf(reservation), situation, error },
        "Could not put a pin into its safe state; retrying",
      );
    }
    return reservation;
  }

  #reached({ call, reservation, situation }: Attempt): void {
    if (reservation.pin.isLast(call)) this.#parts.onSafe(reservation, situation);
    if (!this.#unsafe.delete(reservation)) return;
    this.#parts.logger.warn(pinOf(reservation), "A pin has reached its safe state");
  }

  /** @returns false if the combined call failed; each pin is then tried separately, and reports its own error */
  async #succeeded(call: Promise<void>): Promise<boolean> {
    return this.#parts.calls.answered(call).then(
      () => true,
      () => false,
    );
  }
}

function pinOf({ id, record: { resource, onExpire } }: Reservation) {
  return { reservation: id, resource, onExpire };
}

/** Separates the header's pins and each expander's, so that none waits for another board's bus. */
function byBoard(plans: readonly Plan[]): Plan[][] {
  return [...Map.groupBy(plans, ({ line }) => firstLineOf(line)).values()];
}

function isPlainDrive({ pin }: Reservation, state: SafeState): boolean {
  return pin.use === "output" && state.kind === "drive";
}
