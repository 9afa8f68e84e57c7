import type { Actor, DeviceState } from "@pi-controller/device-model";
import type { GpioChange } from "@pi-controller/hardware/schemas";
import { SerialQueue, SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { UNKNOWN } from "../states.ts";
import { type Driver, type DriverComponents, failedState, problemOf, timestamp } from "./driver.ts";
import {
  deadlineOf,
  fullValue,
  type Moment,
  moved,
  type OutputCommand,
  type Position,
  positionAfterRestart,
  targetOf,
} from "./output-position.ts";
import type { HeldPin } from "./reservations.ts";
import type { SavedOutput } from "./saved-states.ts";
import { restingValue, signalOf } from "./signals.ts";

/** Where an output begins: as its settings say for a restart, off, or where it stood before its settings changed. */
export type OutputStart = "restart" | "off" | Position;

/** How often a stopped or failed output tries to write its resting value, which tells it when it works again. */
const RETRY_MS = 1_000;
const MAX_WAITING = 256;

/** A switch, dimmer or servo. Its pin always changes before anything is saved. */
export class Output implements Driver {
  readonly #components: DriverComponents;
  readonly #pin: HeldPin;
  readonly #start: OutputStart;
  /** One write at a time, so that each decision sees the result of the one before. */
  readonly #queue = new SerialQueue({
    maxWaiting: MAX_WAITING,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many commands are waiting for this device"),
  });
  readonly #timer: SingleTimer;
  #position: Position;
  #state: DeviceState = UNKNOWN;
  #isStopped = false;

  constructor(components: DriverComponents, pin: HeldPin, start: OutputStart) {
    this.#components = components;
    this.#pin = pin;
    this.#start = start;
    this.#timer = new SingleTimer(components.clock, () => this.#inBackground(() => this.#onTimer()));
    this.#position = { value: restingValue(components.record.settings), onSinceMs: 0 };
  }

  get position(): Position {
    return this.#position;
  }

  async start(): Promise<void> {
    await this.#queue.always(async () => {
      const position = await this.#firstPosition();
      await this.#drive(position).catch((error: unknown) => this.#showBlocked(error));
    });
    await this.#remember();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#queue.drained();
    this.#timer.cancel();
  }

  /** @throws MeshError INVALID_ARGUMENT; FAILED_PRECONDITION during an emergency stop; the hardware's errors */
  async operate(command: OutputCommand, actor: Actor): Promise<DeviceState> {
    const state = await this.#queue.run(async () => {
      if (this.#isStopped) throw new MeshError("UNAVAILABLE", "The device is being changed or shut down");
      const from = this.#position;
      const value = targetOf(this.#components.record, command, from);
      const moment = this.#moment();
      const timedUntilMs = command.forSeconds && moment.nowMs + command.forSeconds * 1_000;
      try {
        return await this.#drive({ ...moved(from, value, actor, moment), timedUntilMs });
      } catch (error) {
        // Other errors leave the pin as it was.
        if (error instanceof MeshError && error.code === "UNAVAILABLE") this.#showBlocked(error);
        throw error;
      }
    });
    await this.#remember();
    return state;
  }

  onPinChange({ cause }: GpioChange): void {
    if (cause === "safe") this.#inBackground(() => this.#rest({ type: "stop" }));
  }

  async #firstPosition(): Promise<Position> {
    const { record, reservations, saved } = this.#components;
    if (this.#start === "off") return this.#position;
    if (this.#start === "restart") {
      const lastStopMs = await reservations.lastStopMs();
      const { output } = saved.get(record.id);
      const restart = { ...this.#moment(), saved: output, clocks: this.#clocks(), lastStopMs };
      return withinRange(positionAfterRestart(record, restart), fullValue(record));
    }
    return withinRange(this.#start, fullValue(record));
  }

  async #onTimer(): Promise<void> {
    const { clock, record } = this.#components;
    if (this.#state.status !== "ok") return this.#rest({ type: "stop" });
    // A command may have moved the deadline while this waited for its turn.
    const deadlineMs = deadlineOf(record.settings, this.#position);
    if (deadlineMs === undefined) return;
    if (deadlineMs > clock.monotonic()) return this.#timer.set(deadlineMs - clock.monotonic());
    // A servo returns to 0° instead of going limp.
    return this.#rest({ type: "timer" }, 0);
  }

  /** Turns the output off, and keeps trying until that succeeds. */
  async #rest(actor: Actor, value = restingValue(this.#components.record.settings)): Promise<void> {
    try {
      await this.#drive(moved(this.#position, value, actor, this.#moment()));
      void this.#remember();
    } catch (error) {
      this.#showBlocked(error);
    }
  }

  async #drive(position: Position): Promise<DeviceState> {
    const { clock, now, record, report } = this.#components;
    await this.#pin.write(signalOf(record.settings, position.value));
    this.#position = position;
    const deadlineMs = deadlineOf(record.settings, position);
    const leftMs = deadlineMs === undefined ? undefined : Math.max(0, deadlineMs - clock.monotonic());
    if (leftMs === undefined) this.#timer.cancel();
    else this.#timer.set(leftMs);
    const state = this.#stateAs("ok");
    this.#state = leftMs === undefined ? state : { ...state, until: timestamp(now() + leftMs) };
    report(this.#state);
    return this.#state;
  }

  /** From now on the output counts as off, so that it does not jump back on when it can be written again. */
  #showBlocked(error: unknown): void {
    const { now, record, report } = this.#components;
    const isHeld = error instanceof MeshError && error.code === "FAILED_PRECONDITION";
    this.#position = moved(this.#position, restingValue(record.settings), { type: "stop" }, this.#moment());
    this.#timer.set(RETRY_MS);
    const state = isHeld
      ? { ...this.#stateAs("stopped"), problem: problemOf(error) }
      : failedState(error, now());
    if (state.status === this.#state.status && state.problem === this.#state.problem) return;
    this.#state = state;
    report(state);
  }

  #stateAs(status: "ok" | "stopped"): DeviceState {
    const { now, record } = this.#components;
    const { changedAt, changedBy, value } = this.#position;
    return {
      status,
      values: value === null ? {} : { [record.channels[0]?.name ?? ""]: value },
      at: timestamp(now()),
      ...(changedBy !== undefined && { changedBy, changedAt }),
    };
  }

  /**
   * Saves the position if a restart needs it. Never rejects. A stopped output is not saved: outputs are also stopped for a
   * planned restart, which they should survive, and `lastStopMs` tells that from an emergency stop.
   */
  async #remember(): Promise<void> {
    const { clock, record, reservations, saved } = this.#components;
    if ((record.settings.afterRestart ?? "off") === "off") return;
    // If that is unknown, any stop counts as later, which is the safe side.
    const lastStopMs = await reservations.lastStopMs().catch(() => 0);
    if (this.#state.status === "stopped") return;
    const { onSinceMs, timedUntilMs, ...position } = this.#position;
    const nowMs = clock.monotonic();
    const leftMs = timedUntilMs === undefined ? undefined : timedUntilMs - nowMs;
    const output = { ...position, onForMs: nowMs - onSinceMs, leftMs, at: this.#clocks(), lastStopMs };
    await saved.saveOutput(record.id, output);
  }

  #inBackground(task: () => Promise<void>): void {
    this.#queue
      .always(async () => (this.#isStopped ? undefined : task()))
      .catch((error: unknown) => this.#components.logger.error({ error }, "Turning a device off failed"));
  }

  #moment(): Moment {
    const { clock, now } = this.#components;
    return { nowMs: clock.monotonic(), at: timestamp(now()) };
  }

  #clocks(): SavedOutput["at"] {
    const { machineTime, now } = this.#components;
    return { wallMs: now(), bootId: machineTime.bootId, uptimeMs: machineTime.uptimeMs() };
  }
}

/** A servo's range may have been reduced since. */
function withinRange(position: Position, max: number): Position {
  return position.value !== null && position.value > max ? { ...position, value: max } : position;
}
