import { type Clock, SingleTimer } from "@pi-controller/runtime";
import type { DeviceSettings } from "../../contract/index.ts";
import {
  type Cause,
  CLOSED,
  type Direction,
  type Drive,
  type DriveStatus,
  OPEN,
  type Order,
  type Parts,
  RELAY_ACTOR,
  type RunningPart,
  travelMsOf,
} from "./drive.ts";
import { ANYWHERE, afterRun, type Estimate, exactly, type Leg, nextLeg, positionOf } from "./estimate.ts";

interface Components {
  readonly clock: Clock;
  readonly onChange: () => void;
}

interface Move {
  readonly target: number;
  readonly leg: Leg;
}

const REPORT_EVERY_MS = 1_000;
/** After a longer gap between two reports, the output guard may have ended the run at any time. */
const STALL_MS = 3_000;
const DIRECTIONS = ["opening", "closing"] as const;
const BY_STOP: Cause = {
  by: { type: "stop" },
  source: "stop",
  text: "its movement ended when outputs were stopped",
};
const BY_FAULT: Cause = { by: undefined, source: "stop", text: "it had a fault while it was moving" };
const BY_DETACHING: Cause = {
  by: undefined,
  source: "restart",
  text: "a restart or an edit ended its movement",
};

/**
 * A motor with a relay for each direction. Each run is a timed command to one relay, so the relays' own controllers keep the
 * interlock and end the run. The position follows from what the relays report, and not from what they were told.
 */
export class Shutter implements Drive {
  readonly #components: Components;
  readonly #ticker: SingleTimer;
  #settings: DeviceSettings = { kind: "cover" };
  #relays: Readonly<Record<Direction, RunningPart>> | undefined;
  #estimate: Estimate;
  /** The relay that is on, and up to when the estimate accounts for it, by the monotonic clock. */
  #run: { readonly direction: Direction; readonly sinceMs: number } | undefined;
  /** When the current run ends. The output guard stops the motor then, even if this process is late. */
  #runEndsMs = Infinity;
  #move: Move | undefined;
  /** The move whose command has yet to reach its relay. */
  #starting: Move | undefined;
  #lastDirection: Direction = "opening";
  #cause: Cause | undefined;

  constructor(components: Components, position: number | undefined) {
    this.#components = components;
    this.#estimate = position === undefined ? ANYWHERE : exactly(position);
    this.#ticker = new SingleTimer(components.clock, () => this.update());
  }

  get status(): DriveStatus {
    return {
      position: positionOf(this.#estimate),
      motion: this.#move?.leg.direction ?? this.#run?.direction ?? "stopped",
      target: this.#move?.target,
      cause: this.#cause,
    };
  }

  attach(settings: DeviceSettings, [opening, closing]: Parts): void {
    this.#settings = settings;
    this.#relays = { opening, closing };
  }

  async obey(order: Order, cause: Cause): Promise<void> {
    this.#advance();
    const target = order === "toggle" ? this.#toggled() : order;
    // A repeated command must not keep the motor's relay on for ever.
    if (target === this.#move?.target) return;
    const leg = target === "stop" ? undefined : nextLeg(this.#estimate, target);
    if (leg === undefined || target === "stop") return this.#halt(cause);
    this.#cause = cause;
    return this.#begin({ target, leg });
  }

  update(): void {
    const { clock, onChange } = this.#components;
    this.#advance();
    const stateOf = (direction: Direction) => this.#relays?.[direction].state;
    const hasStatus = (status: string) => DIRECTIONS.some((each) => stateOf(each)?.status === status);
    const direction = DIRECTIONS.find((each) => stateOf(each)?.values["on"] === 1);
    // A relay that cannot be reached may still be on.
    const driven = this.#run?.direction ?? this.#move?.leg.direction;
    if (driven !== undefined && stateOf(driven)?.status === "failed") this.#estimate = ANYWHERE;
    this.#run = direction && { direction, sinceMs: clock.monotonic() };
    if (direction === undefined) this.#ticker.cancel();
    else this.#ticker.ensure(REPORT_EVERY_MS);
    const move = this.#move;
    if (move !== undefined && (hasStatus("failed") || hasStatus("stopped")))
      this.#halt(hasStatus("failed") ? BY_FAULT : BY_STOP).catch(shownInState);
    else if (move !== undefined && move !== this.#starting && direction === undefined) this.#finishLeg(move);
    onChange();
  }

  async detach(): Promise<void> {
    await this.#halt(BY_DETACHING).catch(shownInState);
    this.#ticker.cancel();
    if (this.#run !== undefined) this.#estimate = ANYWHERE;
    this.#run = undefined;
  }

  forgetPosition(): void {
    this.#estimate = ANYWHERE;
  }

  close(): void {
    this.#ticker.cancel();
  }

  /** Like a single button: stop, or else the other way than last time. */
  #toggled(): number | "stop" {
    const { motion, position } = this.status;
    if (motion !== "stopped") return "stop";
    if (position === CLOSED || position === OPEN) return OPEN - position;
    return this.#lastDirection === "opening" ? CLOSED : OPEN;
  }

  async #begin(move: Move): Promise<void> {
    const { direction, distance } = move.leg;
    const forSeconds = (travelMsOf(this.#settings, direction) * distance) / OPEN / 1_000;
    this.#move = move;
    this.#runEndsMs = Infinity;
    this.#starting = move;
    this.#lastDirection = direction;
    const switched = this.#relays?.[direction].operate({ value: "on", forSeconds }, RELAY_ACTOR);
    this.#components.onChange();
    try {
      await switched;
      if (this.#move === move) this.#runEndsMs = this.#components.clock.monotonic() + forSeconds * 1_000;
    } catch (error) {
      if (this.#move === move) await this.#halt(BY_FAULT).catch(shownInState);
      throw error;
    } finally {
      if (this.#starting === move) this.#starting = undefined;
      this.update();
    }
  }

  /** Goes on from the end that has told it where it is. */
  #finishLeg({ leg: { end }, target }: Move): void {
    const leg =
      end === target || positionOf(this.#estimate) !== end ? undefined : nextLeg(this.#estimate, target);
    if (leg === undefined) this.#move = undefined;
    else this.#begin({ target, leg }).catch(shownInState);
  }

  async #halt(cause: Cause): Promise<void> {
    if (this.status.motion === "stopped") return;
    this.#move = undefined;
    this.#cause = cause;
    // A relay that is stopped or has failed has dropped its command already.
    const working = Object.values(this.#relays ?? {}).filter(({ state }) => state.status === "ok");
    await Promise.all(working.map((relay) => relay.operate({ value: "off" }, RELAY_ACTOR)));
    this.#components.onChange();
  }

  #advance(): void {
    if (this.#run === undefined) return;
    const { direction, sinceMs } = this.#run;
    const nowMs = this.#components.clock.monotonic();
    const ranMs = Math.max(0, Math.min(nowMs, this.#runEndsMs) - sinceMs);
    const distance = (OPEN * ranMs) / travelMsOf(this.#settings, direction);
    this.#estimate = ranMs > STALL_MS ? ANYWHERE : afterRun(this.#estimate, direction, distance);
    this.#run = { direction, sinceMs: nowMs };
  }
}

/** A relay's fault or stop becomes the cover's status, so nobody else needs the error. */
function shownInState(): void {}
